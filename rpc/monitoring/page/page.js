// Polls api/status and redraws the page. Text from the server is only ever inserted as text nodes.
"use strict";

const POLL_MS = 1000;
const TIMEOUT_MS = 8000;
const SVG_TAGS = new Set(["svg", "g", "line", "circle", "text", "path"]);
const STATES = {
  catching_up: ["catching up", "warn"], joining: ["joining", "warn"], stopping: ["stopping", "warn"],
  no_leader: ["no leader", "warn"], unknown: ["older version", "warn"], no_quorum: ["no quorum", "bad"],
};
const VERDICTS = {
  "healthy": ["Healthy", "good"], "degraded": ["Degraded", "warn"], "read-only": ["Read-only", "bad"], "unavailable": ["Unavailable", "bad"],
};
const CAUSES = {
  no_leader: "first leader since this node started", leader_silent: "the previous leader fell silent",
  leader_stepped_down: "the previous leader stepped down", handed_over: "leadership was transferred",
  higher_ballot: "it won with a higher ballot", joined: "it asked to join", promoted: "it has caught up",
  replaced: "a new member replaced it", removed: "removed on request", moved: "moved on request",
  upgraded: "the upgrade was finished",
};

function make(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

// Leaves unchanged content alone, so that a selection or a scroll position survives.
function fill(id, ...children) {
  const target = document.getElementById(id);
  const next = target.cloneNode(false);
  next.append(...children);
  if (!next.isEqualNode(target)) target.replaceChildren(...next.childNodes);
}

// ---- Formats ----

const count = (number) => Math.round(number).toLocaleString("en-US");
const short = (number) => (number >= 100 ? count(number) : String(Number(number.toPrecision(2))));
const latency = (us) => (us === 0 ? "–" : us >= 1e6 ? `${short(us / 1e6)} s` : `${short(us / 1000)} ms`);

function bytes(size) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(size, 1)) / 10));
  return `${short(size / 1024 ** unit)} ${units[unit]}`;
}

function duration(ms) {
  const [length, name] = [[864e5, "d"], [36e5, "h"], [6e4, "min"]].find(([unit]) => ms >= unit) ?? [1000, "s"];
  return `${Math.floor(ms / length)} ${name}`;
}

const badge = (text, tone) => make("span", {class: `badge ${tone}`}, text);
const facts = (pairs) => pairs.map(([name, value]) => make("div", {}, make("dt", {}, name), make("dd", {}, value)));

// ---- The cluster ----

// A deposed leader may not know it yet, so the highest ballot counts.
function findLeader(members) {
  const leaders = members.filter((member) => member.status?.role === "leader");
  return leaders.sort((a, b) => parseInt(b.status.ballot) - parseInt(a.status.ballot))[0];
}

function describe(member, leader) {
  if (member.state !== "ready") return STATES[member.state] ?? [member.state.replaceAll("_", " "), "bad"];
  return member === leader ? ["leader", "accent"] : [member.voter ? "follower" : "learner", "good"];
}

function drawFinding({severity, text, peer, reported_by: reporters, lasting_ms: ms}) {
  const nodes = reporters.length > 0 ? reporters : [peer].filter(Boolean);
  return make("li", {}, badge(nodes.map((node) => `n${node}`).join(", ") || "cluster", severity === "problem" ? "bad" : "warn"),
              make("p", {}, text), make("time", {}, ms >= 1000 ? `for ${duration(ms)}` : ""));
}

function setHealth(text, tone) {
  fill("health", text);
  document.getElementById("health").className = `badge ${tone}`;
}

function drawHeader(data) {
  const ready = data.members.filter((member) => member.state === "ready").length;
  setHealth(...VERDICTS[data.verdict]);
  document.title = `${data.cluster} · Decree`;
  fill("cluster", data.cluster);
  fill("summary", `${ready} of ${data.members.length} members ready`);
  fill("source", `As seen by n${data.node}. Events go back to its start.`);
}

function drawPicture(data, leader) {
  const spots = data.members.map((member, index, all) => {
    const angle = (2 * Math.PI * index) / all.length;
    const radius = all.length === 1 ? 0 : 92;
    return {member, x: 160 + 1.2 * radius * Math.sin(angle), y: (all.length === 3 ? 152 : 134) - radius * Math.cos(angle)};
  });
  const from = spots.find((spot) => spot.member === leader);
  const moving = data.activity.writes.at(-1) > 0 ? "moving" : "";
  const lines = spots.filter((spot) => from && spot !== from).map(({member, x, y}) => {
    const tone = describe(member, leader)[1];
    return make("line", {x1: from.x, y1: from.y, x2: x, y2: y, class: tone === "bad" ? tone : `${tone} ${moving}`});
  });
  const nodes = spots.map(({member, x, y}) => {
    const [state, tone] = describe(member, leader);
    return make("g", {class: `${tone} ${member.voter ? "" : "learner"}`, transform: `translate(${x} ${y})`},
                make("circle", {r: 24}), make("text", {y: 5}, `n${member.node}`),
                make("text", {y: y < 120 ? -31 : 40, class: "label"}, state));
  });
  fill("picture", ...lines, ...nodes);
  const statuses = data.members.flatMap((member) => member.status ?? []);
  const status = leader?.status ?? statuses[0];
  const newest = (field) => count(Math.max(0, ...statuses.map((one) => one[field])));
  fill("facts", ...facts([
    ["Leader", leader ? `n${leader.node}` : "none"], ["Ballot", leader?.status.ballot ?? "–"],
    ["Leader lease", leader?.status.lease ?? "–"], ["Chosen slot", newest("chosen_index")],
    ["Leases", newest("leases")], ["Watches", count(statuses.reduce((sum, one) => sum + one.watches, 0))],
    ["Lock waiters", count(statuses.reduce((sum, one) => sum + one.lock_waiters, 0))],
    ["Revision", newest("revision")], ["Write quorum", status ? String(status.quorums.q2) : "–"],
  ]));
}

function drawMember(member, leader) {
  const [state, tone] = describe(member, leader);
  const card = make("section", {class: `card member ${tone}`, "data-state": state},
                    make("h3", {}, `n${member.node}`, badge(state, tone)), make("p", {class: "muted"}, member.client_address));
  const status = member.status;
  if (!status) {
    card.append(make("p", {}, member.error));
    return card;
  }
  const snapshot = status.snapshot;
  const [part, whole] = snapshot ? [snapshot.received_bytes, snapshot.total_bytes] : [status.applied_index, status.applied_index + status.lag];
  const percent = Math.floor(Math.min(100, whole === 0 && !snapshot ? 100 : (100 * part) / Math.max(whole, 1)));
  const done = make("div", {});
  done.style.width = `${percent}%`;
  card.append(make("div", {class: "progress muted"}, make("div", {class: "bar"}, done),
                   `${percent}% ${snapshot ? "downloaded" : "applied"}`));
  card.append(make("dl", {}, ...facts([
    ["Chosen", count(status.chosen_index)], ["Applied", count(status.applied_index)], ["Lag", count(status.lag)],
    ["Store on disk", bytes(status.store_bytes)], ["Log", bytes(status.log_bytes)], ["Disk free", bytes(status.disk_free_bytes)],
    ["Version", status.version], ["Uptime", duration(status.uptime_ms)],
    snapshot ? ["Snapshot", `${bytes(part)} of ${bytes(whole)}`] : ["Connections", count(status.clients.connections)],
  ])));
  return card;
}

// ---- Plots ----

function roundUp(value) {
  const step = 10 ** Math.floor(Math.log10(value));
  return step * [1, 2, 5, 10].find((factor) => factor * step >= value);
}

// Each series is [name, tone, one value per second].
function drawPlot(id, series, seconds, format, least) {
  const shown = series.map(([name, tone, values]) => [name, tone, values.slice(-seconds)]);
  const top = roundUp(Math.max(least, ...shown.flatMap(([, , values]) => values)));
  const paths = shown.filter(([, , values]) => values.some((value) => value > 0)).flatMap(([, tone, values]) => {
    const line = "M" + values.map((value, second) => `${second} ${(100 - (100 * value) / top).toFixed(1)}`).join("L");
    return [make("path", {class: `area ${tone}`, d: `${line}V100H0Z`}), make("path", {class: tone, d: line})];
  });
  fill(id,
       make("div", {class: "legend"}, ...shown.map(([name, tone, values]) =>
         make("span", {class: `muted ${tone}`}, make("b", {}, format(values.at(-1))), ` ${name}`))),
       make("div", {class: "axis"}, make("span", {}), format(top)),
       make("svg", {class: "plot", viewBox: `0 0 ${seconds - 1} 100`, preserveAspectRatio: "none", "aria-hidden": "true"}, ...paths),
       make("div", {class: "axis"}, make("span", {}, `${duration(seconds * 1000)} ago`), make("span", {}, "now")));
}

// The activity as of the last time that every member reported.
let complete = null;

// A member that has failed takes its history with it, just when that is of interest.
function withLostHistory({activity, members}) {
  if (members.every((member) => member.status)) complete = {activity, at: performance.now()};
  if (complete === null) return activity;
  const elapsed = Math.round((performance.now() - complete.at) / 1000);
  return Object.fromEntries(Object.entries(activity).map(([name, values]) =>
    [name, values.map((value, second) => complete.activity[name][second + elapsed] ?? value)]));
}

function drawPlots(data) {
  const activity = withLostHistory(data);
  const minutes = Math.max(1, ...data.members.map((member) => Math.floor((member.status?.uptime_ms ?? 0) / 6e4)));
  const seconds = Math.min(activity.reads.length, 60 * minutes);
  drawPlot("rates", [["reads", "second", activity.reads], ["writes", "accent", activity.writes], ["errors", "bad", activity.errors]],
           seconds, count, 10);
  drawPlot("latencies", [["median", "good", activity.p50_us], ["p99", "warn", activity.p99_us]], seconds, latency, 1000);
}

// ---- The whole page ----

function draw(data) {
  const leader = findLeader(data.members);
  drawHeader(data);
  drawPicture(data, leader);
  drawPlots(data);
  fill("members", ...data.members.map((member) => drawMember(member, leader)));
  document.getElementById("problems-card").hidden = data.findings.length === 0;
  fill("problems", ...data.findings.map(drawFinding));
  const events = data.events.map((event) => make("li", {},
    badge(event.kind, event.kind === "election" ? "accent" : "second"),
    make("p", {}, event.text, make("span", {class: "muted"}, ` · ${CAUSES[event.cause] ?? event.cause}`)),
    make("time", {}, `${duration(event.ms_ago)} ago`)));
  fill("events", ...(events.length > 0 ? events : [make("li", {class: "muted"}, "None since this node started.")]));
}

async function poll() {
  try {
    const response = await fetch("api/status", {signal: AbortSignal.timeout(TIMEOUT_MS)});
    if (!response.ok) throw new Error(await response.text());
    draw(await response.json());
    document.body.classList.remove("stale");
  } catch (error) {
    document.body.classList.add("stale");
    setHealth("Disconnected", "bad");
    fill("summary", `This node does not respond (${error.message}). Retrying; or open the page of another node.`);
  }
  setTimeout(poll, document.hidden ? 10 * POLL_MS : POLL_MS);
}

poll();

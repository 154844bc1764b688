# For the scripts beside it: a cluster of $count nodes with a round trip of $round_trip ms between any two, and near
# clients. They also set $bin, $base_port, and $nodes to a directory of their own. It takes three ports for each node.

need_built decree-bench
need_built distant_link

# Node N serves clients at port clients_at+N. The others reach it at links_at+N, which leads to peers_at+N.
clients_at=$((base_port - 1)) links_at=$((base_port - 1 + count)) peers_at=$((base_port - 1 + 2 * count))
pids=()

end_processes() {
  [ ${#pids[@]} -eq 0 ] || kill "${pids[@]}" 2>/dev/null || true
  wait
  pids=()
}

link() {  # PEERS_AT
  local n ways=()
  for n in $(seq "$count"); do ways+=("$((links_at + n)):$(($1 + n))"); done
  "$bin/distant_link" $((round_trip * 500)) "${ways[@]}" &
  pids+=($!)
}

# Sets $endpoints. Without a distance the nodes talk directly.
decree_up() {
  local n members=() listens_at=$links_at
  if [ "$round_trip" -gt 0 ]; then
    link "$peers_at"
    listens_at=$peers_at
  fi
  rm -rf "$nodes"/n*
  for n in $(seq "$count"); do members+=(--member "$n=127.0.0.1:$((links_at + n)),127.0.0.1:$((clients_at + n))"); done
  for n in $(seq "$count"); do
    "$bin/decreed" init --data "$nodes/n$n" --cluster distance --node "$n" "${members[@]}" >/dev/null
    "$bin/decreed" serve --data "$nodes/n$n" --listen-peer "127.0.0.1:$((listens_at + n))" >"$nodes/n$n.log" 2>&1 &
    pids+=($!)
  done
  endpoints=$(seq -s, -f "127.0.0.1:%.0f" $((clients_at + 1)) $((clients_at + count)))
  for ((n = 0; n < 100; n++)); do
    "$bin/decree" --endpoints "$endpoints" put ready yes >/dev/null 2>&1 && return
    sleep 0.1
  done
  fail "no leader after ten seconds: $(tail -n 1 "$nodes/n1.log")"
}

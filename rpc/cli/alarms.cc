#include "rpc/cli/alarms.h"

#include <iostream>
#include <map>
#include <string>
#include <utility>

#include "rpc/cli/health.h"
#include "rpc/cli/json_output.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;
using RaisedAlarms = google::protobuf::RepeatedPtrField<v1::RaisedAlarm>;

void Print(const RaisedAlarms& alarms, const Output& output) {
  if (output.json) {
    json list = json::array();
    for (const v1::RaisedAlarm& alarm : alarms) {
      list.push_back({{"node", alarm.node()}, {"kind", alarm.kind()}, {"text", alarm.text()}});
    }
    return PrintJson(std::cout, list);
  }
  for (const v1::RaisedAlarm& alarm : alarms) std::cout << alarm.kind() << ": " << alarm.text() << '\n';
}

}  // namespace

int ListAlarms(Client& client, const Output& output) {
  std::map<std::pair<uint32_t, std::string>, v1::RaisedAlarm> known;
  Status answered = absl::UnavailableError("no node responds; check --endpoints, and see `decree health`");
  RetryUntilTimeout(client, [&] {
    for (const NodeAnswer& answer : AskAll(client)) {
      if (!answer.status.ok()) {
        if (!answered.ok()) answered = answer.status.status();
        continue;
      }
      answered = OkStatus();
      for (const v1::RaisedAlarm& alarm : answer.status->alarms()) known[{alarm.node(), alarm.kind()}] = alarm;
    }
    return answered.ok();
  });
  if (!answered.ok()) return Fail(output, answered);
  RaisedAlarms alarms;
  for (const auto& [id, alarm] : known) *alarms.Add() = alarm;
  Print(alarms, output);
  if (!output.json && alarms.empty()) std::cout << "no alarms\n";
  return alarms.empty() ? kDone : kImpaired;
}

int ClearAlarms(Client& client, const Output& output) {
  const StatusOr<v1::ClearAlarmsResponse> response = client.ClearAlarms();
  if (!response.ok()) return Fail(output, response.status());
  if (!output.json) std::cout << (response->alarms().empty() ? "no alarms\n" : "cleared:\n");
  Print(response->alarms(), output);
  return kDone;
}

}  // namespace decree::rpc::cli

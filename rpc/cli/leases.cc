#include "rpc/cli/leases.h"

#include <iostream>
#include <semaphore>

#include "absl/time/time.h"
#include "decree/lease.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

std::string MillisecondsText(uint64_t ms) { return absl::FormatDuration(absl::Milliseconds(ms)); }

int PrintLeaseResult(const Output& output, uint64_t id, nlohmann::json fields, const std::string& text) {
  fields["lease"] = LeaseText(id);
  if (output.json) {
    PrintJson(std::cout, fields);
  } else {
    std::cout << text << '\n';
  }
  return kDone;
}

void PrintLeaseInfo(const Output& output, const v1::LeaseInfo& info, nlohmann::json fields) {
  fields.update({{"ttl_ms", info.ttl_ms()}, {"remaining_ms", info.remaining_ms()}, {"key_count", info.key_count()}});
  PrintLeaseResult(output, info.lease(), fields,
                   StrCat(LeaseText(info.lease()), "\t", MillisecondsText(info.remaining_ms()), " of ",
                          MillisecondsText(info.ttl_ms()), " left\t", CountText(info.key_count())));
}

}  // namespace

int WithLease(Client& client, const Output& output, uint64_t lease, Duration ttl,
              const std::function<int(uint64_t)>& write) {
  if (ttl == Duration::zero()) return write(lease);
  const Result<v1::GrantLeaseResponse> granted = client.GrantLease(std::chrono::ceil<std::chrono::milliseconds>(ttl));
  if (!granted.ok()) return Fail(output, granted.status());
  const int code = write(granted->lease());
  // A script that polls with --if-absent would otherwise pile up unused leases.
  if (code == kRefused || code == kWrongUsage) client.RevokeLease(granted->lease()).IgnoreError();
  return code;
}

int GrantLease(Client& client, const Output& output, Duration ttl) {
  return WithLease(client, output, 0, ttl, [&](uint64_t id) {
    return PrintLeaseResult(output, id, {{"ttl_ms", ToMilliseconds(ttl)}}, LeaseText(id));
  });
}

int RenewLease(Client& client, const Output& output, uint64_t id) {
  const Result<std::unique_ptr<Lease>> lease = Lease::Adopt(client, id);
  if (!lease.ok()) return Fail(output, lease.status());
  (*lease)->Detach();
  const int64_t ttl_ms = (*lease)->ttl().count();
  return PrintLeaseResult(output, id, {{"ttl_ms", ttl_ms}}, "renewed for " + MillisecondsText(ttl_ms));
}

int KeepLeaseAlive(Client& client, const Output& output, uint64_t id) {
  const Result<std::unique_ptr<Lease>> lease = Lease::Adopt(client, id);
  if (!lease.ok()) return Fail(output, lease.status());
  PrintLeaseResult(output, id, {{"ttl_ms", (*lease)->ttl().count()}}, "renewing until interrupted");
  std::cout.flush();
  std::binary_semaphore lost(0);
  const std::stop_callback on_loss((*lease)->lost(), [&lost] { lost.release(); });
  lost.acquire();
  return Fail(output, (*lease)->status());
}

int RevokeLease(Client& client, const Output& output, uint64_t id) {
  const Result<v1::RevokeLeaseResponse> revoked = client.RevokeLease(id);
  if (!revoked.ok()) return Fail(output, revoked.status());
  nlohmann::json fields = ToJson(revoked->header());
  fields["deleted"] = revoked->deleted();
  return PrintLeaseResult(output, id, fields, "revoked, and deleted " + CountText(revoked->deleted()));
}

int ShowLease(Client& client, const Output& output, uint64_t id) {
  const Result<v1::GetLeaseResponse> lease = client.GetLease(id, /*with_keys=*/true);
  if (!lease.ok()) return Fail(output, lease.status());
  if (!lease->has_info()) {
    Fail(output, absl::NotFoundError("the lease has expired, was revoked, or never existed"));
    return kNoSuchKey;
  }
  nlohmann::json keys = nlohmann::json::array();
  for (const std::string& key : lease->keys()) SetBytes(keys.emplace_back(), "key", key);
  PrintLeaseInfo(output, lease->info(), {{"keys", keys}});
  if (output.json) return kDone;
  for (const std::string& key : lease->keys()) std::cout << Escape(key) << '\n';
  return kDone;
}

int ListLeases(Client& client, const Output& output) {
  for (v1::ListLeasesRequest request;;) {
    const Result<v1::ListLeasesResponse> page = client.Async(request).Get();
    if (!page.ok()) return Fail(output, page.status());
    for (const v1::LeaseInfo& info : page->leases()) {
      PrintLeaseInfo(output, info, nlohmann::json::object());
      request.set_after(info.lease());
    }
    if (!page->more()) return kDone;
  }
}

}  // namespace decree::rpc::cli

// Moves money between ten accounts, many transfers at a time, and checks meanwhile that none is made or lost.
//
//   bank HOST:PORT...
//
// It shows transactions, futures, and lists that are of one revision.

#include <iostream>
#include <random>
#include <string>
#include <vector>

#include <decree/client.h>

namespace {

constexpr int kAccounts = 10;
constexpr int64_t kOpeningBalance = 100;

std::string Account(int number) { return "bank/" + std::to_string(number); }

// Opens the accounts, unless that was done before.
decree::CallStatus Open(decree::Client& client) {
  decree::Operations opening;
  for (int number = 0; number < kAccounts; ++number) opening.Put(Account(number), std::to_string(kOpeningBalance));
  return client.Txn({decree::Subject::Prefix("bank/").IsMissing()}, opening).status();
}

// It is refused as a whole if the first account would be overdrawn.
decree::v1::TxnRequest Transfer(int from, int to, int64_t amount) {
  return decree::MakeTxn({}, decree::Operations().Add(Account(from), -amount, /*min=*/0).Add(Account(to), amount));
}

decree::Result<int64_t> Total(decree::Client& client) {
  int64_t total = 0;
  decree::RangeReader accounts = client.List("bank/");
  for (const decree::KeyView account : accounts) total += std::stoll(std::string(account.value));
  if (!accounts.status().ok()) return accounts.status();
  return total;
}

template <typename Why>
int Fail(const Why& why) {
  std::cerr << why << '\n';
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto created =
      decree::Client::Create({.endpoints = {argv + 1, argv + argc}, .tls = decree::TlsOptions::FromEnvironment()});
  if (!created.ok()) return Fail(created.status());
  decree::Client& client = **created;
  if (const decree::CallStatus opened = Open(client); !opened.ok()) return Fail(opened);

  std::minstd_rand random(std::random_device{}());
  int made = 0;
  int refused = 0;
  for (int round = 0; round < 20; ++round) {
    std::vector<decree::Future<decree::v1::TxnResponse>> transfers;
    for (int i = 0; i < 50; ++i) {
      const int from = random() % kAccounts;
      const int to = (from + 1 + random() % (kAccounts - 1)) % kAccounts;
      transfers.push_back(client.Async(Transfer(from, to, 1 + random() % kOpeningBalance)));
    }
    const decree::Result<int64_t> total = Total(client);
    if (!total.ok()) return Fail(total.status());
    if (*total != kAccounts * kOpeningBalance) return Fail("the accounts hold " + std::to_string(*total));
    for (auto& transfer : transfers) {
      const decree::CallStatus status = transfer.Get().status();
      if (!status.ok() && status.detail().reason() != decree::v1::ErrorDetail::REASON_OUT_OF_BOUNDS)
        return Fail(status);
      ++(status.ok() ? made : refused);
    }
  }
  std::cout << made << " transfers made, " << refused << " refused for want of money; the total has not changed\n";
}

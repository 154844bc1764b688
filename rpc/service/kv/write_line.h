#pragma once
// Where writes wait for the next slot, or to be forwarded (rule 12). Usually all of them fit, and go in the order in
// which they came. Otherwise clients have equal shares, and so have the connections of each.
//
// A line that never gets short serves everybody late. So when writes have been left waiting for longer than a target
// delay, round after round for ten times as long, the line is overloaded (Nichols and Jacobson, "Controlling Queue
// Delay", 2012). Then a connection's newest write goes first, and those that were passed over for longer than the
// target are shed (Maurer, "Fail at Scale", 2015); so are, at once, those that newer ones have left no chance. None of
// this happens to the writes of a stream or a session: they keep their order, and their senders are held up instead.
//
// Passive, for one thread. The line is bounded by the admission of requests.

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <unordered_map>

#include "paxos/base/time.h"
#include "rpc/limits/caller_address.h"
#include "rpc/limits/fair_queue.h"

namespace decree::rpc {

class WriteLine {
  struct Entry;

 public:
  // Whichever of these is called, the job has left the line by then. Both may call the line, but not `Serve` or `Shed`.
  class Job {
   public:
    virtual ~Job() = default;
    // `is_crowded`: others could take all the room that is left. False if the job has taken none, for example because
    // its client has gone.
    virtual bool OnTurn(Time now, bool is_crowded) = 0;
    virtual void OnShed() = 0;

    bool is_in_line() const { return entry_.has_value(); }

   private:
    friend class WriteLine;
    std::optional<std::list<Entry>::iterator> entry_;
  };

  struct Claim {
    Origin origin;
    bool may_be_shed = false;
    size_t weight = 0;
  };
  // What one round may take. Its last job may exceed the weight.
  struct Room {
    size_t weight = SIZE_MAX;
    size_t jobs = SIZE_MAX;
  };

  explicit WriteLine(Duration target_delay) : target_delay_(target_delay) {}

  void Enter(std::shared_ptr<Job> job, const Claim& claim, Time now);
  // Does nothing if the job is not in line.
  void Leave(Job& job);
  // One round: gives jobs their turns until the room is used up.
  void Serve(Room room, Time now);
  // Call it often. Refusals take time, so after a round call it when those that had their turns are on their way.
  void Shed(Time now);

  size_t size() const { return size_; }
  bool IsOverloaded(Time now) const { return now < overloaded_until_; }

 private:
  struct Flow;
  struct Client;
  struct Entry {
    std::shared_ptr<Job> job;
    Claim claim;
    Time since;
    Flow* flow = nullptr;  // null while it is among the unsorted
  };
  // The jobs of one connection that may be shed, or those that may not.
  struct Flow {
    Client* client = nullptr;
    FairPosition place;
    std::list<Entry> entries;  // oldest first; never empty
  };
  struct Client {
    FairPosition place;
    std::unordered_map<uint64_t, Flow> flows;  // never empty
    FairQueue<Flow> turns;
  };

  static uint64_t FlowKeyOf(const Claim& claim) { return uint64_t{claim.origin.connection} << 1 | claim.may_be_shed; }
  // Moves the oldest of the unsorted jobs to its flow.
  Flow& SortOne();
  std::list<Entry>::iterator ChooseNext(Time now);
  std::shared_ptr<Job> Take(std::list<Entry>::iterator entry);
  void RemoveFlow(Flow& flow, const Claim& claim);
  void ShedLate(Time now);
  void ShedSurplus(Time now);
  void Shed(Job& job, Time now);

  const Duration target_delay_;
  std::list<Entry> unsorted_;  // those that have come since a round could not take all
  std::unordered_map<uint32_t, Client> clients_;
  FairQueue<Client> turns_;
  size_t size_ = 0;
  size_t weight_ = 0;
  // Of the jobs in flows that may be shed.
  struct {
    size_t flows = 0;
    size_t jobs = 0;
    size_t weight = 0;
  } singles_;
  std::optional<Time> round_;     // until `Shed` has followed it
  size_t round_weight_ = 0;       // the room of the last one
  Time late_since_ = kTimeNever;  // since when each round has left behind what had waited too long
  Time overloaded_until_ = Time::min();
};

}  // namespace decree::rpc

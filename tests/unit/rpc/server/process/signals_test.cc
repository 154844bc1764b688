#include "rpc/server/process/signals.h"

#include <signal.h>
#include <unistd.h>

#include <future>

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

// Each runs in a process of its own, for it changes what signals do to the whole process.

TEST(ProcessSignalsTest, EndAProcessThatStartsAtOnce) {
  EXPECT_EXIT(
      {
        ProcessSignals signals;
        signals.OnServe([] {});
        kill(getpid(), SIGTERM);
        pause();
      },
      testing::ExitedWithCode(0), "received a signal during startup");
}

TEST(ProcessSignalsTest, WhatWasOnlyBegunHasFailed) {
  EXPECT_EXIT(
      {
        const ProcessSignals signals;
        kill(getpid(), SIGHUP);  // of no effect
        kill(getpid(), SIGTERM);
        pause();
      },
      testing::ExitedWithCode(128 + SIGTERM), "");
}

TEST(ProcessSignalsTest, AreToldToWhatRuns) {
  EXPECT_EXIT(
      {
        std::promise<void> hung_up;
        std::promise<void> stopped;
        {
          ProcessSignals signals;
          signals.OnServe([&] { hung_up.set_value(); });
          kill(getpid(), SIGUSR2);  // another's, and of no effect
          signals.OnStop([&] { stopped.set_value(); });
          kill(getpid(), SIGHUP);
          hung_up.get_future().wait();
          kill(getpid(), SIGINT);
          stopped.get_future().wait();
        }
        _exit(7);
      },
      testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace decree::rpc

#pragma once
// Thread names, which `top -H`, perf and the benchmarks show.

#include <pthread.h>

#include <string>

namespace decree {

// Names the calling thread. Linux keeps 15 bytes. The main thread's name is also that of the process, so leave it.
inline void NameThread(const std::string& name) { pthread_setname_np(pthread_self(), name.substr(0, 15).c_str()); }

}  // namespace decree

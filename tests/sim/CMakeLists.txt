# Whole clusters in one process, on virtual time.
add_library(decree_sim STATIC
  calm_faults.cc
  campaign.cc
  fault.cc
  lag_faults.cc
  report.cc
  nemesis.cc
  network.cc
  operator.cc
  oracle.cc
  sim_client.cc
  sim_client_reads.cc
  sim_client_service.cc
  sim_client_sessions.cc
  sim_holder.cc
  sim_machine.cc
  sim_node.cc
  sim_service.cc
  sim_tenant.cc
  sim_watcher.cc
  simulation.cc
  swarm.cc
)
target_link_libraries(decree_sim
  PUBLIC decree_test_support decree::rpc_coordination decree::kv
  PRIVATE nlohmann_json::nlohmann_json)

add_executable(decree-sim decree_sim_main.cc)
target_link_libraries(decree-sim PRIVATE decree_sim decree::options decree_allocator)

# add_campaigns(LABEL NODES:RUNS...): fixed seeds, counted from 1.
function(add_campaigns label)
  foreach(cluster IN LISTS ARGN)
    string(REPLACE ":" ";" cluster ${cluster})
    list(GET cluster 0 nodes)
    list(GET cluster 1 runs)
    add_test(NAME ${label}/${nodes}_nodes COMMAND decree-sim --seed 1 --runs ${runs} --nodes ${nodes} --jobs 1)
    set_tests_properties(${label}/${nodes}_nodes PROPERTIES LABELS ${label} TIMEOUT 600)
  endforeach()
endfunction()
add_campaigns(sim 1:10 3:25 4:5 5:15 7:5)
add_campaigns(long-sim 1:40 3:200 4:60 5:200 7:150)
add_test(NAME sim/regression_seeds
  COMMAND decree-sim --seeds-file ${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt --service none --jobs 1)
add_test(NAME sim/regression_seeds_service
  COMMAND decree-sim --seeds-file ${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt --service all --jobs 1)
# Most of them were found with this workload, and run differently with any other.
add_test(NAME sim/regression_seeds_basic
  COMMAND decree-sim --seeds-file ${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt --basic-workload --jobs 1)
set_tests_properties(sim/regression_seeds sim/regression_seeds_service sim/regression_seeds_basic
  PROPERTIES LABELS sim TIMEOUT 600)
# Clocks that run further apart than the margin must lead to a stale read, and the checker must see it.
add_test(NAME sim/clocks_beyond_the_margin_are_seen
  COMMAND decree-sim --seed 1 --runs 6000 --clocks-beyond-margin --basic-workload --jobs 1)
set_tests_properties(sim/clocks_beyond_the_margin_are_seen PROPERTIES
  LABELS long-sim TIMEOUT 600 PASS_REGULAR_EXPRESSION "history: missed what had been answered before")
# Quorum reads do not mind, in the same runs: the test above ends at seed 259.
add_test(NAME sim/quorum_reads_need_no_clock
  COMMAND decree-sim --seed 1 --runs 300 --clocks-beyond-margin --basic-workload --quorum-reads --jobs 1)
set_tests_properties(sim/quorum_reads_need_no_clock PROPERTIES LABELS long-sim TIMEOUT 600)
add_test(NAME sim/unknown_fault_is_refused COMMAND decree-sim --faults power-loss,fire)
set_tests_properties(sim/unknown_fault_is_refused PROPERTIES
  LABELS sim PASS_REGULAR_EXPRESSION "there is no fault .fire.")

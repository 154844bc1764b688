# A project of its own, which finds an installed Decree as any application would.
cmake_minimum_required(VERSION 3.25)
project(decree_examples LANGUAGES CXX)

find_package(decree REQUIRED)

foreach(example bank config_reader counter_service job_scheduler service_registry)
  add_executable(${example} ${example}.cc)
  target_link_libraries(${example} PRIVATE decree::client)
endforeach()

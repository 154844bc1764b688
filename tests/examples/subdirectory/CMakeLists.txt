# An application that builds the client library from Decree's sources, and needs nothing of Decree installed.
cmake_minimum_required(VERSION 3.25)
project(decree_subdirectory_example LANGUAGES CXX)

add_subdirectory(../../.. decree EXCLUDE_FROM_ALL)

add_executable(bank ../bank.cc)
target_link_libraries(bank PRIVATE decree::client)

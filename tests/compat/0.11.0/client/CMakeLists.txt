cmake_minimum_required(VERSION 3.25)
project(client_program LANGUAGES CXX)

find_package(decree 0.11 REQUIRED)

add_executable(client_program client_program.cc)
target_link_libraries(client_program PRIVATE decree::client)

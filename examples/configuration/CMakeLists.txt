cmake_minimum_required(VERSION 4.4)
project(configuration LANGUAGES CXX)
find_package(steward REQUIRED)

add_executable(configuration main.cc)
target_link_libraries(configuration PRIVATE steward::client)

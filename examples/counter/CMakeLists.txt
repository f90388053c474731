cmake_minimum_required(VERSION 4.4)
project(counter LANGUAGES CXX)
find_package(steward REQUIRED)

add_executable(counter main.cc)
target_link_libraries(counter PRIVATE steward::client steward::server)

enable_testing()
add_executable(counter_test test.cc)
target_link_libraries(counter_test PRIVATE steward::sim)
target_compile_definitions(counter_test PRIVATE CLUSTER_FILE="${PROJECT_SOURCE_DIR}/cluster.toml")
add_test(NAME under_faults COMMAND counter_test)

# A user's project: no part of Steward's build. It finds Steward installed, or fetches it from FROM_GIT.
cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES CXX)

if(FROM_GIT)
  include(FetchContent)
  FetchContent_Declare(steward GIT_REPOSITORY ${FROM_GIT} GIT_TAG origin/HEAD OVERRIDE_FIND_PACKAGE)
endif()
# A project that was written for an earlier release must accept this one.
find_package(steward 0.5 REQUIRED)

add_executable(user user.cc)
target_link_libraries(user PRIVATE steward::client)
add_subdirectory(${COUNTER} counter)

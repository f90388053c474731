cmake_minimum_required(VERSION 4.4)
project(steward VERSION 0.6.0 LANGUAGES CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Steward needs g++ 16, but ${CMAKE_CXX_COMPILER} is "
    "${CMAKE_CXX_COMPILER_VERSION}. Remove the build directory and name another compiler in CXX. "
    "docs/systems.md says where to get one.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No file imports a module, and scanning for imports would preprocess each file once more.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(STEWARD_SANITIZE "" CACHE STRING "Sanitizers to build with, as for -fsanitize=")
set(STEWARD_TESTS ${PROJECT_IS_TOP_LEVEL} CACHE STRING
  "Build tests and benchmarks: ON, OFF, or AUTO to build them if their libraries are installed")
option(STEWARD_WERROR "Treat the warnings of g++ as errors" OFF)
option(STEWARD_JOIN "Compile some files together, which is quicker" ON)
option(STEWARD_FUZZ "Build fuzz/ with libFuzzer (clang only; tools/fuzz)" OFF)

include(cmake/libraries.cmake)
if(STEWARD_TESTS)
  enable_testing()
endif()

include(cmake/precompiled.cmake)
include(cmake/steward.cmake)
include(cmake/blst.cmake)
include(cmake/lua.cmake)
steward_header_sets()
add_subdirectory(src)
if(STEWARD_TESTS)
  add_subdirectory(tests)
  add_subdirectory(fuzz)
  add_subdirectory(bench)
  add_subdirectory(tools/referencelib)
endif()
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(tests/systems)
  include(cmake/install.cmake)
else()
  # Another project builds only what it links to.
  set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
endif()

# The few functions that every folder's CMakeLists.txt uses.
include(GoogleTest)

add_library(steward_options INTERFACE)
# All rooms go into shared libraries, too. For programs alike, since they share precompiled headers.
target_compile_options(steward_options INTERFACE -fPIC -fno-semantic-interposition)
# Warnings are for contributors, and the code is kept free of those of g++ only.
if(NOT PROJECT_IS_TOP_LEVEL OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(steward_options INTERFACE -w)
endif()
target_compile_options(steward_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wold-style-cast
  -Wnon-virtual-dtor -Woverloaded-virtual -Wcast-align -Wswitch-enum -Wimplicit-fallthrough
  -Wformat=2)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Clang does not know these.
  target_compile_options(steward_options INTERFACE
    -Wduplicated-cond -Wduplicated-branches -Wlogical-op $<$<BOOL:${STEWARD_WERROR}>:-Werror>)
  # Below 1 GiB the compiler need not collect its garbage.
  target_compile_options(steward_options INTERFACE --param=ggc-min-heapsize=1048576)
endif()
target_include_directories(steward_options INTERFACE
  ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src)
if(STEWARD_SANITIZE)
  target_compile_options(steward_options INTERFACE
    -fsanitize=${STEWARD_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  # The instrumentation makes g++ report empty optionals as uninitialized. Other builds keep this
  # warning.
  target_compile_options(steward_options INTERFACE
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
  target_link_options(steward_options INTERFACE -fsanitize=${STEWARD_SANITIZE})
endif()
if(STEWARD_FUZZ)
  target_compile_options(steward_options INTERFACE
    -fsanitize=fuzzer-no-link,address,undefined -fno-omit-frame-pointer -fno-sanitize-recover=all)
  target_link_options(steward_options INTERFACE -fsanitize=address,undefined)
endif()
find_program(STEWARD_MOLD mold)
if(STEWARD_MOLD AND NOT DEFINED ENV{STEWARD_CONDA})
  target_link_options(steward_options INTERFACE -fuse-ld=mold)
endif()
# Messages are many small allocations: the simulator takes a third less time than with the C
# library's. Sanitizers bring their own, and so do programs that use the library.
find_library(STEWARD_JEMALLOC_LIBRARY jemalloc)
if(STEWARD_JEMALLOC_LIBRARY)
  # Some builds, such as conda-forge's, replace `free` but not `aligned_alloc`, and so crash in Asio.
  file(STRINGS ${STEWARD_JEMALLOC_LIBRARY} _jemalloc_is_complete REGEX "^aligned_alloc$")
endif()
if(_jemalloc_is_complete AND NOT STEWARD_SANITIZE AND NOT STEWARD_FUZZ)
  target_link_libraries(steward_options INTERFACE
    $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:${STEWARD_JEMALLOC_LIBRARY}>)
endif()

# Since g++ 14, -O2 implies two options for x86, and a precompiled header is ignored unless its users
# agree on them.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-munroll-only-small-loops STEWARD_HAS_SMALL_LOOPS)

# _steward_optimise_less(TARGET LEVEL CONFIGURATIONS). Clang keeps one level, because it refuses a
# header that was precompiled at another.
function(_steward_optimise_less target level configurations)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    return()
  endif()
  target_compile_options(${target} PRIVATE $<$<CONFIG:${configurations}>:${level}>)
  if(STEWARD_HAS_SMALL_LOOPS)
    target_compile_options(${target} PRIVATE
      "$<$<CONFIG:Release>:-munroll-only-small-loops;-mvzeroupper>")
  endif()
endfunction()

# steward_cold(TARGET), or COLD below: little time is spent in its code, so little is spent on
# optimising it. Not less than -O1: the linker may take its copy of a template for the whole program.
function(steward_cold target)
  _steward_optimise_less(${target} -O1 Release)
endfunction()

# steward_test_code(TARGET SET): it only drives what is tested, with this set of precompiled.cmake.
function(steward_test_code target set)
  steward_headers(${target} ${set}_test)
  _steward_optimise_less(${target} -Og Release,RelWithDebInfo)
  target_link_libraries(${target} PRIVATE steward_options GTest::gtest)
endfunction()

# steward_join(TARGET), or JOINED below: its files are compiled twenty at a time. It pays where they
# share classes full of templates, and asks that the names in their anonymous namespaces differ.
function(steward_join target)
  if(NOT STEWARD_JOIN)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 20)
  # It takes the files for headers.
  target_compile_options(${target} PRIVATE -Wno-subobject-linkage)
endfunction()

# steward_library(NAME SOURCES a.cc … [DEPS lib …] [HEADERS set] [JOINED] [COLD]): the static library
# steward_NAME. HEADERS: which of precompiled.cmake's sets its files use most; `plain` unless told.
function(steward_library name)
  cmake_parse_arguments(arg "JOINED;COLD" "HEADERS" "SOURCES;DEPS" ${ARGN})
  add_library(steward_${name} STATIC ${arg_SOURCES})
  target_link_libraries(steward_${name} PUBLIC steward_options ${arg_DEPS})
  steward_headers(steward_${name} "${arg_HEADERS}")
  if(arg_JOINED)
    steward_join(steward_${name})
  endif()
  if(arg_COLD)
    steward_cold(steward_${name})
  endif()
endfunction()

# steward_test(NAME SOURCES a_test.cc … [DEPS lib …] [HEADERS set] [JOINED] [CI filter …]
# [SOAK filter …]): one test program, each case a ctest entry. A case has the label of its tier: `soak`
# or `ci` if it matches one of these GoogleTest filters, and `quick` otherwise (CONTRIBUTING.md).
function(steward_test name)
  if(NOT STEWARD_TESTS)
    return()
  endif()
  cmake_parse_arguments(arg "JOINED" "HEADERS" "SOURCES;DEPS;CI;SOAK" ${ARGN})
  add_executable(${name}_test ${arg_SOURCES})
  set_target_properties(${name}_test PROPERTIES STEWARD_IS_TEST ON)
  if(arg_JOINED)
    steward_join(${name}_test)
  endif()
  if(NOT arg_HEADERS)
    set(arg_HEADERS plain)
  endif()
  steward_test_code(${name}_test ${arg_HEADERS})
  target_link_libraries(${name}_test PRIVATE ${arg_DEPS} GTest::gtest_main Threads::Threads)
  _steward_tier(${name} quick "*" "${arg_CI};${arg_SOAK}")
  _steward_tier(${name} ci "${arg_CI}" "${arg_SOAK}")
  _steward_tier(${name} soak "${arg_SOAK}" "")
endfunction()

# steward_fail_on_violations(LIBRARY): the library holds the simulator. In every test program that links
# it, even through another library, a violation fails the running test (sim/testing/violations.h).
function(steward_fail_on_violations library)
  set(source ${PROJECT_SOURCE_DIR}/src/sim/testing/violations.cc)
  target_sources(${library} INTERFACE
    $<BUILD_INTERFACE:$<$<BOOL:$<TARGET_PROPERTY:STEWARD_IS_TEST>>:${source}>>)
endfunction()

function(_steward_tier name tier included excluded)
  if(included STREQUAL "")
    return()
  endif()
  string(REPLACE ";" ":" filter "${included}-${excluded}")
  gtest_discover_tests(${name}_test TEST_PREFIX ${name}. TEST_FILTER "${filter}" NO_PRETTY_VALUES
    DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 600 LABELS ${tier})
endfunction()

# steward_proto(TARGET a.proto …): generates C++ into the target; included as "FOLDER/a.pb.h".
# Generated code is not held to our warnings, and all of a target's is one file to the compiler.
function(steward_proto target)
  set(_out ${PROJECT_BINARY_DIR}/generated)
  file(RELATIVE_PATH _folder ${PROJECT_SOURCE_DIR}/src ${CMAKE_CURRENT_SOURCE_DIR})
  foreach(_proto ${ARGN})
    string(REGEX REPLACE "[.]proto$" ".pb" _base ${_folder}/${_proto})
    add_custom_command(
      OUTPUT ${_out}/${_base}.cc ${_out}/${_base}.h
      COMMAND ${CMAKE_COMMAND} -E make_directory ${_out}
      COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR}/src --cpp_out=${_out} ${_folder}/${_proto}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${_proto}
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/src
      VERBATIM)
    list(APPEND _generated ${_out}/${_base}.cc ${_out}/${_base}.h)
    string(APPEND _includes "#include \"${_base}.cc\"\n")
  endforeach()
  set(_joined ${_out}/${target}.pb.cc)
  file(CONFIGURE OUTPUT ${_joined} CONTENT "${_includes}")
  set_source_files_properties(${_joined} PROPERTIES COMPILE_OPTIONS "-w" OBJECT_DEPENDS "${_generated}")
  list(FILTER _generated INCLUDE REGEX "[.]h$")
  target_sources(${target} PRIVATE ${_joined} ${_generated})
  target_include_directories(${target} SYSTEM PUBLIC ${_out})
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf-lite)
endfunction()

# steward_fuzzer(NAME [SOURCES a.cc …] [DEPS lib …] [MUTATIONS n]): NAME_fuzz.cc as the program
# fuzz_NAME. With STEWARD_FUZZ it is a libFuzzer; otherwise it replays corpus/NAME and n mutations
# of each file, as the test fuzz.NAME.
function(steward_fuzzer name)
  cmake_parse_arguments(arg "" "MUTATIONS" "SOURCES;DEPS" ${ARGN})
  add_executable(fuzz_${name} ${name}_fuzz.cc ${arg_SOURCES})
  target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(fuzz_${name} PRIVATE steward_wire ${arg_DEPS})
  steward_test_code(fuzz_${name} wire)
  if(STEWARD_FUZZ)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_link_libraries(fuzz_${name} PRIVATE steward_replay)
    add_test(NAME fuzz.${name}
      COMMAND fuzz_${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} ${arg_MUTATIONS})
    set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 300 LABELS quick)
  endif()
  add_dependencies(fuzzers fuzz_${name})
endfunction()

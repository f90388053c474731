# Headers that are parsed once and not once for every file: two thirds of the time of a build went into
# those of libraries. Each set is a precompiled header that all targets with it share:
#
#   plain   the standard library and fmt
#   wire    these, and the messages of wire/
#   net     these, and Asio
#
# A set with `_test` after it has GoogleTest, too. Files go on including what they use, so that they
# compile without (tools/check looks).
set(_std <algorithm> <array> <chrono> <cstdint> <deque> <functional> <map> <memory> <optional> <set>
  <span> <string> <string_view> <utility> <variant> <vector>)
set(_wire "\"wire/agreement.pb.h\"" "\"wire/client.pb.h\"" "\"wire/envelope.pb.h\""
  "\"wire/hierarchy.pb.h\"" "\"wire/pace.pb.h\"" "\"wire/site.pb.h\"" "\"wire/state.pb.h\""
  "\"wire/trusted.pb.h\"")
set(_asio <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp>
  <boost/asio/write.hpp>)

# steward_headers(TARGET SET): the target's files find the set parsed; without one `plain`.
function(steward_headers target set)
  if(NOT set)
    set(set plain)
  endif()
  target_precompile_headers(${target} REUSE_FROM steward_headers_${set})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # g++ has raised these falsely for `string + "text"`; the sanitizers see the real ones.
    target_compile_options(${target} PRIVATE
      -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow)
  endif()
endfunction()

# _steward_headers(SET DEPS lib … HEADERS <a> …): the target whose precompiled header others take.
function(_steward_headers name)
  cmake_parse_arguments(arg "" "" "DEPS;HEADERS" ${ARGN})
  set(_source ${PROJECT_BINARY_DIR}/precompiled/${name}.cc)
  file(CONFIGURE OUTPUT ${_source} CONTENT "")
  add_library(steward_headers_${name} OBJECT ${_source})
  target_link_libraries(steward_headers_${name} PRIVATE steward_options ${arg_DEPS})
  target_precompile_headers(steward_headers_${name} PRIVATE ${arg_HEADERS})
endfunction()

function(steward_header_sets)
  _steward_headers(plain DEPS fmt::fmt HEADERS ${_std} <fmt/format.h>)
  _steward_headers(wire DEPS steward_wire HEADERS ${_std} <fmt/format.h> ${_wire})
  _steward_headers(net DEPS steward_wire Boost::headers
    HEADERS ${_std} <fmt/format.h> ${_wire} ${_asio})
  if(NOT STEWARD_TESTS)
    return()
  endif()
  _steward_headers(plain_test DEPS fmt::fmt GTest::gtest
    HEADERS ${_std} <fmt/format.h> <gtest/gtest.h>)
  _steward_headers(wire_test DEPS steward_wire GTest::gtest
    HEADERS ${_std} <fmt/format.h> ${_wire} <gtest/gtest.h>)
endfunction()

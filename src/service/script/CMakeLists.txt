# The objects of steward_lua become part of this library, because they call its hooks.
steward_library(script
  SOURCES arena.cc exact_math.cc fixed_point_power.cc globals.cc interpreter.cc library_hooks.cc
    lua_hooks.cc matcher.cc meter.cc number_text.cc patterns.cc redis_api.cc
  DEPS steward_crypto steward_lua PkgConfig::mpfr JOINED)
steward_test(script
  SOURCES counted_work_test.cc exact_numbers_test.cc fixed_point_power_test.cc interpreter_test.cc
    library_hooks_test.cc patterns_test.cc recorded_outcomes_test.cc
  DEPS steward_script JOINED)

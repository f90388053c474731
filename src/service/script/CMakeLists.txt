steward_library(script
  SOURCES arena.cc globals.cc interpreter.cc matcher.cc meter.cc patterns.cc redis_api.cc
  DEPS steward_crypto PkgConfig::lua JOINED)
steward_test(script SOURCES interpreter_test.cc patterns_test.cc DEPS steward_script JOINED)

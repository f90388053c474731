steward_library(config
  SOURCES address.cc cluster_config.cc gateway_host.cc nearest.cc nesting.cc parse.cc rules.cc
    settings.cc table_reader.cc units.cc
  DEPS steward_common fmt::fmt tomlplusplus::tomlplusplus JOINED COLD)
if(NOT STEWARD_TESTS)
  return()
endif()
steward_test(config
  SOURCES address_test.cc gateway_host_test.cc nearest_test.cc parse_test.cc rules_test.cc
    settings_test.cc units_test.cc
  DEPS steward_config JOINED)
target_compile_definitions(config_test PRIVATE
  STEWARD_EXAMPLES="${PROJECT_SOURCE_DIR}/examples")

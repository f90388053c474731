# A status has only keys and values. The list that leads from these back to names, units and help
# texts is made from the declarations, so that a new counter is exported without a change here.
# Each folder is paired with the namespace of its counters, which exported names also contain.
set(folders wire protocol/agreement protocol/site protocol/signing protocol/steward
  server/ordering server/state server/trusted server/runtime)
set(modules wire agreement site site hierarchy ordering state trusted runtime)
foreach(folder module IN ZIP_LISTS folders modules)
  set(header ${PROJECT_SOURCE_DIR}/src/${folder}/counters.h)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
  file(STRINGS ${header} lines REGEX "^inline constexpr metrics::(Counter|Gauge) k")
  string(APPEND includes "#include \"${folder}/counters.h\"\n")
  foreach(line ${lines})
    string(REGEX MATCH "k[A-Z][A-Za-z0-9]*" name ${line})
    string(APPEND entries "    {\"${module}\", &${module}::counters::${name}},\n")
  endforeach()
endforeach()
configure_file(declarations.cc.in declarations.cc @ONLY)

steward_library(monitor
  SOURCES endpoint.cc exposition.cc pages.cc server_report.cc status_counters.cc
    ${CMAKE_CURRENT_BINARY_DIR}/declarations.cc
  DEPS steward_http steward_epochs steward_wire steward_common PkgConfig::prometheus
  HEADERS wire JOINED COLD)
steward_test(monitor
  SOURCES endpoint_test.cc exposition_test.cc pages_test.cc server_report_test.cc
    status_counters_test.cc
  DEPS steward_monitor HEADERS wire JOINED)

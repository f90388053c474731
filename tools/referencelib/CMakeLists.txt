# tools/reference reads the tables of the code through this program, which is not installed.
file(GLOB_RECURSE headers RELATIVE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/src/counters.h)
foreach(header ${headers})
  set(path ${PROJECT_SOURCE_DIR}/src/${header})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} text)
  string(REGEX MATCH "steward::[a-z_:]*counters" scope "${text}")
  string(REGEX MATCHALL "metrics::(Counter|Gauge|Histogram) k[A-Za-z0-9]+" declarations "${text}")
  string(APPEND includes "#include \"${header}\"\n")
  foreach(declaration ${declarations})
    string(REGEX REPLACE ".* " "" name ${declaration})
    string(APPEND visits "  visit(\"${header}\", ${scope}::${name});\n")
  endforeach()
endforeach()
file(CONFIGURE OUTPUT all_metrics.h
  CONTENT "${includes}\nvoid for_each_metric(const auto& visit) {\n${visits}}\n")

add_executable(reference_tables tables.cc)
target_include_directories(reference_tables PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(reference_tables PRIVATE steward_options steward_gateway steward_monitor
  nlohmann_json::nlohmann_json)
steward_headers(reference_tables wire)
steward_cold(reference_tables)

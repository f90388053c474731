# Both libraries use the judgements of cli/status and cli/client, which their programs provide.
set(_web index.html style.css icon.svg charts.js diagram.js dom.js format.js main.js panels.js)
list(TRANSFORM _web PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/web/)
add_custom_command(
  OUTPUT web_files.cc
  COMMAND ${CMAKE_COMMAND} "-DFILES=${_web}" -DOUTPUT=web_files.cc
    -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${_web} embed.cmake
  VERBATIM)
# On its own, so that a change to the page compiles nothing else.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/web_files.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

steward_library(dashboard_model
  SOURCES cluster_view.cc event_log.cc page.cc rates.cc ${CMAKE_CURRENT_BINARY_DIR}/web_files.cc
  DEPS steward_wire steward_config HEADERS wire JOINED COLD)
steward_library(dashboard
  SOURCES action_outline.cc action_watcher.cc dashboard.cc state_json.cc taint_watcher.cc
  DEPS steward_dashboard_model steward_http steward_process steward_gateway steward_service
    nlohmann_json::nlohmann_json HEADERS net JOINED COLD)

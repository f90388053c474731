# Clusters of real processes, started and broken by Python's unittest.
add_executable(lying_server lying_server.cc)
target_link_libraries(lying_server PRIVATE steward_options steward_cli_server steward_service
  CLI11::CLI11)
steward_test_code(lying_server wire)
add_executable(flooding_client flooding_client.cc)
target_link_libraries(flooding_client PRIVATE steward_options steward_cli_server steward_client)
steward_test_code(flooding_client wire)
add_executable(hiredis_client hiredis_client.cc)
target_link_libraries(hiredis_client PRIVATE steward_options PkgConfig::hiredis)
add_executable(hiredis_tls_client hiredis_tls_client.cc)
target_link_libraries(hiredis_tls_client PRIVATE steward_options PkgConfig::hiredis OpenSSL::SSL)

find_package(Python3 REQUIRED COMPONENTS Interpreter)

# cluster_test(NAME): the tests in NAME_test.py, as one ctest entry. They start up to 15 processes,
# so nothing else runs beside them.
function(cluster_test name)
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(cluster.${name} PROPERTIES
    TIMEOUT 240
    RUN_SERIAL ON
    ENVIRONMENT "STEWARD=$<TARGET_FILE:steward>;LYING_SERVER=$<TARGET_FILE:lying_server>;\
FLOODING_CLIENT=$<TARGET_FILE:flooding_client>;HIREDIS_CLIENT=$<TARGET_FILE:hiredis_client>;\
HIREDIS_TLS_CLIENT=$<TARGET_FILE:hiredis_tls_client>")
endfunction()

cluster_test(restart)
cluster_test(damaged_disk)
cluster_test(lying_server)
cluster_test(bad_input)
cluster_test(hostile_bytes)
cluster_test(clients)
cluster_test(access)
cluster_test(overload)
cluster_test(ceremony)
cluster_test(init)
cluster_test(refresh)
cluster_test(faults)
cluster_test(fairness)
cluster_test(failover)
cluster_test(leader_site)
cluster_test(lost_site)
cluster_test(maintenance)
cluster_test(maxmemory)
cluster_test(records)
cluster_test(rules)
cluster_test(sessions)
cluster_test(status)
cluster_test(steward)
cluster_test(accountability)
cluster_test(graph_archive)
cluster_test(surroundings)
set_tests_properties(cluster.faults cluster.fairness PROPERTIES TIMEOUT 480)

# Starts no process.
add_test(NAME cluster.history
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/history_test.py -v)

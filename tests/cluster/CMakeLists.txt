# Clusters of real processes, started and broken by Python's unittest.
add_executable(lying_server lying_server.cc)
target_link_libraries(lying_server PRIVATE steward_options steward_process steward_service
  CLI11::CLI11)
steward_test_code(lying_server wire)
add_executable(flooding_client flooding_client.cc)
target_link_libraries(flooding_client PRIVATE steward_options steward_process steward_client)
steward_test_code(flooding_client wire)
add_executable(example_counter ${PROJECT_SOURCE_DIR}/examples/counter/main.cc)
target_link_libraries(example_counter PRIVATE steward::client steward::server)
add_executable(library_client ../releases/library_client.cc)
target_link_libraries(library_client PRIVATE steward::client)
add_executable(hiredis_client hiredis_client.cc)
target_link_libraries(hiredis_client PRIVATE steward_options PkgConfig::hiredis)
add_executable(hiredis_tls_client hiredis_tls_client.cc)
target_link_libraries(hiredis_tls_client PRIVATE steward_options PkgConfig::hiredis OpenSSL::SSL)

find_package(Python3 REQUIRED COMPONENTS Interpreter)

# cluster_test(NAME TIER [ALONE]): the tests in NAME_test.py, as one ctest entry with the label of its
# tier. Clusters have their own ports and run beside other tests. ALONE is for those that start more
# than a dozen processes under load, or that assert that no leader is replaced.
function(cluster_test name tier)
  cmake_parse_arguments(arg "ALONE" "" "" ${ARGN})
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(cluster.${name} PROPERTIES
    TIMEOUT 600
    LABELS ${tier}
    RUN_SERIAL ${arg_ALONE}
    ENVIRONMENT "STEWARD=$<TARGET_FILE:steward>;LYING_SERVER=$<TARGET_FILE:lying_server>;\
FLOODING_CLIENT=$<TARGET_FILE:flooding_client>;HIREDIS_CLIENT=$<TARGET_FILE:hiredis_client>;\
HIREDIS_TLS_CLIENT=$<TARGET_FILE:hiredis_tls_client>;COUNTER=$<TARGET_FILE:example_counter>;\
LIBRARY_CLIENT=$<TARGET_FILE:library_client>")
endfunction()

cluster_test(bad_input quick)
cluster_test(cross_site quick)
cluster_test(damaged_disk quick)
cluster_test(init quick)
cluster_test(own_time ci)
cluster_test(maintenance quick)
cluster_test(maxmemory quick)
cluster_test(paper quick)
cluster_test(rules quick)
cluster_test(trusted quick)

cluster_test(access ci)
cluster_test(accountability ci)
cluster_test(alert_rules ci)
cluster_test(bit_rot ci)
cluster_test(ceremony ci)
cluster_test(disabled_key ci)
cluster_test(disk_space ci)
cluster_test(gateway_files ci)
cluster_test(grown_cluster ci)
cluster_test(hostile_bytes ci)
cluster_test(hosts ci)
cluster_test(install ci)
cluster_test(leader_site ci ALONE)
cluster_test(lying_server ci)
cluster_test(metrics ci)
cluster_test(monitoring ci)
cluster_test(names ci)
cluster_test(old_clients ci)
cluster_test(pace ci ALONE)
cluster_test(processors ci)
cluster_test(readmit ci ALONE)
cluster_test(pending_change ci)
cluster_test(reconfigure ci ALONE)
cluster_test(records ci ALONE)
cluster_test(renewed_keys_change ci)
cluster_test(replace_site ci ALONE)
cluster_test(rescue ci)
cluster_test(results ci)
cluster_test(sessions ci)
cluster_test(snapshot ci ALONE)
cluster_test(snapshot_change ci)
cluster_test(start_wait ci)
cluster_test(status ci)
cluster_test(steward ci ALONE)
cluster_test(surroundings ci)
cluster_test(systemd ci)
cluster_test(trusted_faults ci ALONE)
cluster_test(wide_pbft ci ALONE)

cluster_test(alerts soak)
cluster_test(calm soak ALONE)
set_tests_properties(cluster.calm PROPERTIES TIMEOUT 900)
cluster_test(clients soak ALONE)
cluster_test(cut_off_site soak)
cluster_test(failover soak ALONE)
cluster_test(fairness soak ALONE)
cluster_test(faults soak ALONE)
cluster_test(graph_archive soak)
cluster_test(install_trusted soak)
cluster_test(large_state soak ALONE)
set_tests_properties(cluster.large_state PROPERTIES TIMEOUT 3600)
cluster_test(libraries soak)
cluster_test(lost_site soak ALONE)
cluster_test(overload soak ALONE)
cluster_test(recipes soak ALONE)
cluster_test(refresh soak)
cluster_test(restart soak ALONE)
cluster_test(site_return soak ALONE)
cluster_test(stuck soak)
cluster_test(watchdog soak)

# Selenium and redis-py are installed for Debian's Python, which may not be the first on the PATH.
block()
  set(Python3_EXECUTABLE /usr/bin/python3)
  cluster_test(dashboard ci ALONE)
  cluster_test(expiry quick)
endblock()

# Starts no process.
add_test(NAME cluster.history
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/history_test.py -v)
set_tests_properties(cluster.history PROPERTIES LABELS quick)

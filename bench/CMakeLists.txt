# The benchmarks of tools/bench, and the studies of the Accountability Graph.
add_executable(crypto_bench crypto_bench.cc)
target_link_libraries(crypto_bench PRIVATE steward_options steward_crypto benchmark::benchmark)

steward_library(studies SOURCES studies/board.cc studies/picture.cc studies/scaling.cc
  studies/slices.cc DEPS steward_accountability)
target_include_directories(steward_studies PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
steward_test(studies SOURCES studies/studies_test.cc DEPS steward_studies)

add_executable(graph_study studies/study_main.cc ${PROJECT_SOURCE_DIR}/src/cli/graph/curve.cc
  ${PROJECT_SOURCE_DIR}/src/cli/graph/graph_progress.cc)
target_link_libraries(graph_study PRIVATE steward_options steward_studies CLI11::CLI11 fmt::fmt)
steward_headers(graph_study plain)
steward_cold(graph_study)

add_executable(accountability_bench accountability_bench.cc)
target_link_libraries(accountability_bench PRIVATE steward_options steward_studies
  benchmark::benchmark)

add_executable(audit_bench audit_bench.cc)
target_link_libraries(audit_bench PRIVATE steward_options steward_service fmt::fmt)

# The part `scripts` of tools/soak runs it.
add_executable(script_cost script_cost.cc)
target_link_libraries(script_cost PRIVATE steward_options steward_service fmt::fmt)

add_executable(peer_load peers/etcd.cc peers/load.cc peers/plan.cc peers/redis.cc peers/values.cc)
target_include_directories(peer_load PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(peer_load PRIVATE steward_options steward_common fmt::fmt PkgConfig::nghttp2
  protobuf::libprotobuf-lite)

# `tools/bench cost` loads it into servers and gateways.
add_library(call_counter MODULE peers/call_counter.cc)
set_target_properties(call_counter PROPERTIES PREFIX "" SUFFIX "")
target_link_libraries(call_counter PRIVATE steward_options ${CMAKE_DL_LIBS})

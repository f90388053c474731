# Fuzzers: one file for each way that bytes come in from outside (steward_fuzzer in
# cmake/steward.cmake; tools/fuzz runs them).
add_custom_target(fuzzers)

steward_library(replay SOURCES replay_main.cc DEPS fmt::fmt COLD)
target_include_directories(steward_replay PRIVATE ${PROJECT_SOURCE_DIR})
add_library(steward_hostile_peer STATIC hostile_peer.cc)
target_include_directories(steward_hostile_peer PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(steward_hostile_peer PUBLIC steward_replica)
steward_test_code(steward_hostile_peer wire)

set(_src ${PROJECT_SOURCE_DIR}/src)
steward_fuzzer(agreement_core DEPS steward_agreement MUTATIONS 300)
steward_fuzzer(agreement_records DEPS steward_agreement MUTATIONS 300)
steward_fuzzer(audit DEPS steward_service MUTATIONS 100)
steward_fuzzer(batch DEPS steward_wire MUTATIONS 300)
steward_fuzzer(bodies DEPS steward_bodies MUTATIONS 300)
steward_fuzzer(cluster_file DEPS steward_config)
# Of these libraries one file is enough, and the network's takes minutes to build.
steward_fuzzer(frames SOURCES ${_src}/net/frame.cc DEPS steward_common MUTATIONS 300)
steward_fuzzer(frame_codec SOURCES ${_src}/net/frame_codec.cc DEPS steward_common PkgConfig::libzstd
  MUTATIONS 300)
steward_fuzzer(resp SOURCES ${_src}/gateway/foreign.cc ${_src}/gateway/resp.cc DEPS steward_service MUTATIONS 300)
steward_fuzzer(graph_import DEPS steward_accountability_files MUTATIONS 300)
steward_fuzzer(hierarchy DEPS steward_hierarchy MUTATIONS 300)
steward_fuzzer(hierarchy_core DEPS steward_hierarchy_testing MUTATIONS 40)
steward_fuzzer(import DEPS steward_import MUTATIONS 300)
steward_fuzzer(key_value DEPS steward_service)
steward_fuzzer(message_pack DEPS steward_script MUTATIONS 300)
steward_fuzzer(out_message DEPS steward_site MUTATIONS 300)
steward_fuzzer(snapshot DEPS steward_replica)
steward_fuzzer(store DEPS steward_replica MUTATIONS 300)
# These are slow: some are public-key operations, one is a whole server.
steward_fuzzer(site_keys DEPS steward_crypto MUTATIONS 20)
steward_fuzzer(key_files DEPS steward_crypto MUTATIONS 30)
steward_fuzzer(verifier DEPS steward_hostile_peer)
steward_fuzzer(server DEPS steward_hostile_peer steward_service MUTATIONS 30)

# Writes what corpus/ began with; not a test. It is always built so that it keeps compiling.
add_executable(make_corpus make_corpus.cc make_corpus_steward.cc
  ${_src}/net/frame.cc)
target_compile_definitions(make_corpus PRIVATE STEWARD_EXAMPLES="${PROJECT_SOURCE_DIR}/examples")
target_include_directories(make_corpus PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(make_corpus PRIVATE steward_options steward_hostile_peer steward_service
  steward_config)
steward_test_code(make_corpus wire)

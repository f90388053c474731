steward_library(hierarchy
  SOURCES messages.cc history.cc context.cc given_outside.cc assign_sequence.cc assign_global_order.cc
    local_view_change.cc construct_local_constraint.cc global_leader_election.cc
    global_view_change.cc reconciliation.cc time_outs.cc decode.cc core.cc last_votes.cc rounds.cc
  DEPS steward_common steward_crypto steward_wire steward_agreement HEADERS wire JOINED)
if(NOT STEWARD_TESTS)
  return()
endif()
add_library(steward_hierarchy_testing STATIC testing/sites.cc)
target_link_libraries(steward_hierarchy_testing PUBLIC steward_hierarchy GTest::gtest)
steward_headers(steward_hierarchy_testing wire_test)
steward_cold(steward_hierarchy_testing)
steward_test(hierarchy
  SOURCES context_test.cc core_test.cc decode_test.cc given_outside_test.cc history_test.cc liars_test.cc
    opening_test.cc rounds_test.cc swarm_test.cc time_outs_test.cc
  DEPS steward_hierarchy_testing HEADERS wire JOINED
  SOAK Sizes/*Swarms.*/3x7 Sizes/*Swarms.*/4x4 Sizes/*Swarms.*/5x4)

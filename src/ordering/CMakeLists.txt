steward_library(ordering
  SOURCES awaited.cc evidence_keeper.cc leader_term.cc lives.cc promises.cc readmission.cc
    start_wait.cc transit.cc composed/proposal_watch.cc integrated/late_notices.cc
  DEPS steward_verify HEADERS wire JOINED)
steward_test(ordering
  SOURCES awaited_test.cc births_test.cc leader_term_test.cc readmission_backup_test.cc
    readmission_reach_test.cc readmission_swarm_test.cc readmission_test.cc start_wait_test.cc
    integrated/late_notices_test.cc
  DEPS steward_ordering HEADERS wire JOINED)

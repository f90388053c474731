# The schedules of quarantine and readmission (docs/verification.md).
steward_library(quarantine_systems SOURCES lost_servers.cc lost_sites.cc machines.cc
  DEPS steward_schedule_search steward_replica HEADERS wire JOINED)
steward_test(quarantine_schedules SOURCES quarantine_test.cc DEPS steward_quarantine_systems
  CI "*" SOAK "Deep.*")

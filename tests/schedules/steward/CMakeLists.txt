steward_library(global_schedules SOURCES cluster.cc inputs.cc site.cc site_states.cc
  DEPS steward_hierarchy steward_schedule_search HEADERS wire JOINED)
steward_test(global_schedules SOURCES cluster_test.cc reservation_test.cc DEPS steward_global_schedules
  CI "StewardSchedules.*" SOAK "StewardDeepSchedules.*")

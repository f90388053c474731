# Exhaustive searches over the schedules of real protocol code (docs/verification.md). The systems
# are libraries, because test code is hardly optimised.
steward_library(schedule_search SOURCES search.cc DEPS steward_common)
steward_library(core_schedules SOURCES core_group.cc core_host.cc core_steps.cc
  DEPS steward_schedule_search steward_agreement HEADERS wire JOINED)
steward_test(schedules SOURCES cores_test.cc search_test.cc
  DEPS steward_core_schedules HEADERS wire JOINED SOAK DeepCores.*)
add_subdirectory(steward)
add_subdirectory(state_loss)

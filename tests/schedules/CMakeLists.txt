# Exhaustive searches over the schedules of real protocol code (docs/verification.md). The systems
# are libraries, because test code is hardly optimised.
steward_library(schedule_search SOURCES search.cc)
steward_test(schedules SOURCES search_test.cc DEPS steward_schedule_search HEADERS wire JOINED)

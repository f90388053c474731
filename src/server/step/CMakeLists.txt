steward_library(step
  SOURCES output.cc route.cc store_layout.cc
  DEPS steward_site HEADERS wire JOINED)
steward_test(step
  SOURCES route_test.cc store_layout_test.cc
    timer_owners_test.cc
  DEPS steward_step HEADERS wire JOINED)

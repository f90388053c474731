steward_library(connect
  SOURCES server_poll.cc
  DEPS steward_client steward_net Boost::headers HEADERS net)
steward_test(connect SOURCES server_poll_test.cc DEPS steward_connect HEADERS wire)

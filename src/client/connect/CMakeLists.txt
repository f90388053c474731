# It is not JOINED, so that a trusted node links ServerPoll without ClusterBackend.
steward_library(connect
  SOURCES cluster_backend.cc server_poll.cc site_mover.cc
  DEPS steward_client steward_net Boost::headers HEADERS net)
steward_test(connect SOURCES server_poll_test.cc DEPS steward_connect HEADERS wire)

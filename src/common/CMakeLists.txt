steward_library(common SOURCES bytes.cc check.cc journal.cc log.cc log_file.cc probe.cc processors.cc
  DEPS fmt::fmt spdlog::spdlog Boost::headers)
steward_test(common SOURCES bytes_test.cc features_test.cc log_test.cc probe_test.cc
    quorum_test.cc result_test.cc throttle_test.cc backoff_test.cc metrics_test.cc complaints_test.cc
    pool_sizes_test.cc processors_test.cc
  DEPS steward_common JOINED)

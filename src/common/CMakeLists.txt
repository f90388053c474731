steward_library(common SOURCES bytes.cc check.cc journal.cc log.cc log_file.cc probe.cc processors.cc
    escapes.cc text_file.cc process_limits.cc
  DEPS fmt::fmt spdlog::spdlog Boost::headers)
target_link_libraries(steward_common PRIVATE PkgConfig::icu PkgConfig::icu_common)
steward_test(common SOURCES bytes_test.cc features_test.cc log_test.cc probe_test.cc
    quorum_test.cc result_test.cc throttle_test.cc backoff_test.cc metrics_test.cc complaints_test.cc
    pool_sizes_test.cc processors_test.cc escapes_test.cc text_file_test.cc
  DEPS steward_common JOINED)

steward_library(archive SOURCES rocks_archive.cc DEPS steward_accountability steward_storage)
steward_test(archive SOURCES rocks_archive_test.cc
  ${PROJECT_SOURCE_DIR}/src/accountability/testing/durable_property.cc
  ${PROJECT_SOURCE_DIR}/src/accountability/testing/naive.cc DEPS steward_archive)

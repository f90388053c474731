# Recorded inputs of logical machines, leaders and key files, which need the gates in features.h.
set(_recording_deps steward_ordering steward_config PkgConfig::libzstd)
steward_test(ordering_recordings
  SOURCES ordering_recordings_test.cc recording.cc
  DEPS ${_recording_deps} HEADERS wire JOINED)
target_compile_definitions(ordering_recordings_test PRIVATE RECORDINGS="${CMAKE_CURRENT_SOURCE_DIR}")

# record.sh compiles the recorder against a release. This target keeps it fit for the next one.
add_library(ordering_recorder OBJECT record.cc)
steward_test_code(ordering_recorder wire)
target_link_libraries(ordering_recorder PRIVATE ${_recording_deps})

# The two promises to users of earlier releases: their programs work, and their data opens.
# README.md describes the files. Each test chooses free ports, so they may run side by side.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

foreach(release bd0ce17 0e40f3d)
  foreach(kind composed steward accountability)
    add_test(NAME releases.data_${release}_${kind}
      COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stored_data_test.py -v)
    set_tests_properties(releases.data_${release}_${kind} PROPERTIES
      LABELS ci
      TIMEOUT 300
      ENVIRONMENT "STEWARD=$<TARGET_FILE:steward>;FIXTURE=${release}-${kind}")
  endforeach()
  set_tests_properties(releases.data_${release}_accountability PROPERTIES LABELS quick)

  add_executable(program_${release} program_${release}.cc)
  target_link_libraries(program_${release} PRIVATE steward_options steward::client Threads::Threads)
  # A struct may have grown at its end since the program was written.
  target_compile_options(program_${release} PRIVATE -Wno-missing-field-initializers)
  steward_cold(program_${release})
endforeach()
target_link_libraries(program_0e40f3d PRIVATE steward::server steward::sim)

add_test(NAME releases.program_bd0ce17 COMMAND program_bd0ce17)
add_test(NAME releases.program_0e40f3d
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/program_0e40f3d_test.py -v)
set_tests_properties(releases.program_bd0ce17 releases.program_0e40f3d PROPERTIES
  LABELS quick
  TIMEOUT 300
  ENVIRONMENT "STEWARD=$<TARGET_FILE:steward>;FROZEN_PROGRAM=$<TARGET_FILE:program_0e40f3d>")

# rolling_upgrade_test.py compiles this by itself, once for each version. The target gives
# clang-tidy a command for the file.
add_executable(releases_library_client EXCLUDE_FROM_ALL library_client.cc)
target_link_libraries(releases_library_client PRIVATE steward_options steward::client)

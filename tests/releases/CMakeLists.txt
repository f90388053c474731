# The two promises to users of earlier releases: their programs work, and their data opens.
# README.md describes the files. Each test chooses free ports, so they may run side by side.

# fixture_test(NAME SCRIPT CLASS RELEASE KIND): one class of SCRIPT_test.py on one archive.
function(fixture_test name script class release kind)
  add_test(NAME releases.${name}_${release}_${kind}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py -v ${class})
  set_tests_properties(releases.${name}_${release}_${kind} PROPERTIES
    LABELS ci
    TIMEOUT 300
    ENVIRONMENT "STEWARD=$<TARGET_FILE:steward>;FIXTURE=${release}-${kind}")
  set_property(TEST releases.${name}_${release}_${kind} APPEND PROPERTY
    ENVIRONMENT "WATCHER=$<TARGET_FILE:releases_watcher>;SHOP=$<TARGET_FILE:program_fb8c4bc>")
endfunction()

foreach(release bd0ce17 0e40f3d 201b8b6 8f00321 fb8c4bc)
  foreach(kind composed steward accountability)
    fixture_test(data stored_data StoredData ${release} ${kind})
  endforeach()
endforeach()

add_executable(releases_watcher watcher.cc)
add_executable(program_fb8c4bc program_fb8c4bc.cc)
foreach(program releases_watcher program_fb8c4bc)
  target_link_libraries(${program} PRIVATE steward_options steward::client Threads::Threads)
  # Users' programs leave out the members of a struct that have defaults.
  target_compile_options(${program} PRIVATE -Wno-missing-field-initializers)
  steward_cold(${program})
endforeach()
add_test(NAME releases.program_fb8c4bc COMMAND program_fb8c4bc)
set_tests_properties(releases.program_fb8c4bc PROPERTIES LABELS quick TIMEOUT 300)

foreach(release 201b8b6 8f00321 fb8c4bc)
  fixture_test(data stored_data StoredData ${release} epochs)
  fixture_test(snapshot stored_data Snapshot ${release} epochs)
  fixture_test(snapshot stored_data Snapshot ${release} accountability)
endforeach()
fixture_test(files stored_data SavedFiles fb8c4bc accountability)
# The quick tier opens the data of the first release and of the last.
set_tests_properties(releases.data_bd0ce17_accountability releases.data_fb8c4bc_accountability
  PROPERTIES LABELS quick)

foreach(kind 0-accountability 1-steward 2-composed 3-trusted 4-composed 5-paxos 6-accountability
             7-composed 8-accountability 9-composed 9-steward 9-trusted 9-pending)
  fixture_test(data killed_cluster Upgrade killed ${kind})
endforeach()
fixture_test(late_servers killed_cluster LateServers killed 8-accountability)
fixture_test(late_site killed_cluster LateSite killed 7-composed)

# stopped_test(CLASS KIND TIER): a cluster of 0.5 in quarantine, in recovery or during a change.
function(stopped_test class kind tier)
  fixture_test(data stopped_cluster ${class} stopped ${kind})
  set_tests_properties(releases.data_stopped_${kind} PROPERTIES LABELS ${tier})
endfunction()

stopped_test(Quarantine quarantine ci)
stopped_test(Contradicted contradicted soak)
stopped_test(StewardQuarantine steward-quarantine soak)
stopped_test(Recovery recovery ci)
stopped_test(StewardRecovery steward-recovery soak)
stopped_test(Finished finished ci)
stopped_test(Finished trusted-finished soak)
stopped_test(Switching switching soak)
stopped_test(Missed missed soak)
stopped_test(Modes modes ci)
stopped_test(StewardIdle steward-idle ci)
stopped_test(Unused unused ci)

# `steward graph` as people call it.
foreach(program graph_tool impact links lists misses refusals)
  string(REPLACE graph_ "" name ${program})
  add_test(NAME graph.${name}
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${program}_test.py $<TARGET_FILE:steward>)
  set_tests_properties(graph.${name} PROPERTIES TIMEOUT 120 LABELS quick)
endforeach()
# CI runs the classes of graph.lists that have neither random nor very large lists.
add_test(NAME graph.fixed_lists
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/lists_test.py $<TARGET_FILE:steward>
    Answers Comments FixedVersions Doubts Noise Products)
set_tests_properties(graph.fixed_lists graph.links graph.tool PROPERTIES TIMEOUT 600 LABELS ci)
set_tests_properties(graph.lists graph.misses PROPERTIES TIMEOUT 600 LABELS soak)

# What it says of this machine's Debian: true? Skipped where there are no lists of packages; the test
# says so itself (ctest -V).
add_test(NAME graph.debian
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/debian_test.py $<TARGET_FILE:steward>)
set_tests_properties(graph.debian PROPERTIES TIMEOUT 300 LABELS soak SKIP_RETURN_CODE 77)

# Tests of tools/mutants and tools/soak, which run copies of them in tiny mock projects.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name journal switches mutants soak)
  add_test(NAME tools.${name}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(tools.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()
set_tests_properties(tools.mutants tools.soak PROPERTIES LABELS ci)

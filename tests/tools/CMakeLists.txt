# Tests of the tools, which run them on mock projects and programs.
foreach(name gates journal layers reference switches mutants soak seeds)
  add_test(NAME tools.${name}
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py -v)
  set_tests_properties(tools.${name} PROPERTIES TIMEOUT 600 LABELS quick)
endforeach()
set_tests_properties(tools.mutants tools.soak tools.seeds PROPERTIES LABELS ci)

# Models for Spin. Each NAME.toml lists the searches of NAME.pml; see `check_model.py --help`.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB declarations CONFIGURE_DEPENDS *.toml)
foreach(declaration ${declarations})
  get_filename_component(model ${declaration} NAME_WE)
  foreach(tier ci soak)
    add_test(NAME models.${model}.${tier}
      COMMAND Python3::Interpreter check_model.py ${model}.pml --tier ${tier}
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(models.${model}.${tier} PROPERTIES TIMEOUT 1800 LABELS ${tier})
  endforeach()
endforeach()

add_test(NAME models.runner
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_model_test.py)
set_tests_properties(models.runner PROPERTIES TIMEOUT 300 LABELS soak)

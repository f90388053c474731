steward_library(accountability SOURCES catalogue.cc classification.cc durable_graph.cc explanation.cc
  graph.cc image.cc impact.cc risk.cc segment.cc verdicts.cc
  DEPS steward_common fmt::fmt JOINED)
steward_test(accountability SOURCES catalogue_test.cc classification_test.cc durable_graph_test.cc
  explanation_test.cc graph_test.cc import/import_test.cc risk_test.cc
  second_degree_test.cc import/version_test.cc testing/durable_property.cc testing/naive.cc
  DEPS steward_accountability_files JOINED)
# Its names are also those of others.
set_source_files_properties(classification_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

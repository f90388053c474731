steward_library(accountability SOURCES catalogue.cc classification.cc debian_version.cc
  durable_graph.cc explanation.cc graph.cc image.cc import_debian.cc import_log.cc import_sbom.cc
  json_excerpt.cc regeneration.cc risk.cc segment.cc
  DEPS steward_common fmt::fmt nlohmann_json::nlohmann_json JOINED)
steward_test(accountability SOURCES catalogue_test.cc classification_test.cc durable_graph_test.cc
  explanation_test.cc graph_test.cc import_test.cc regeneration_test.cc risk_test.cc
  testing/durable_property.cc testing/naive.cc DEPS steward_accountability JOINED)
# Its names are also those of others.
set_source_files_properties(classification_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

steward_library(accountability SOURCES catalogue.cc classification.cc durable_graph.cc explanation.cc
  graph.cc image.cc impact.cc risk.cc segment.cc verdicts.cc
  DEPS steward_common fmt::fmt JOINED)
# Files and names, which servers have no use for.
steward_library(accountability_files SOURCES alias.cc cyclonedx_xml.cc debian_paragraph.cc
  debian_version.cc format.cc import_debian.cc import_log.cc import_sbom.cc json_excerpt.cc
  package_index.cc plain_text.cc sbom.cc sbom_cyclonedx.cc sbom_items.cc sbom_npm.cc sbom_spdx.cc
  sbom_spdx3.cc version.cc
  DEPS steward_accountability nlohmann_json::nlohmann_json EXPAT::EXPAT JOINED)
steward_test(accountability SOURCES catalogue_test.cc classification_test.cc durable_graph_test.cc
  explanation_test.cc graph_test.cc import_test.cc risk_test.cc
  second_degree_test.cc version_test.cc testing/durable_property.cc testing/naive.cc
  DEPS steward_accountability_files JOINED)
# Its names are also those of others.
set_source_files_properties(classification_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

steward_library(verify
  SOURCES ballot.cc verifier.cc verifier_agreement.cc verifier_hierarchy.cc verifier_keys.cc
    verifier_rules.cc verifier_trusted.cc renewal_step.cc
    verifier_updates.cc verifier_views.cc verifier_wide.cc
  DEPS steward_step steward_hierarchy HEADERS wire JOINED)
steward_test(verify
  SOURCES verifier_limits_test.cc verifier_rules_test.cc verifier_test.cc
    verifier_trusted_test.cc verifier_views_test.cc verifier_wide_test.cc wide_certificates_test.cc
  DEPS steward_verify HEADERS wire JOINED)
# The edge may lock, and tools/check looks at it by itself.
set_source_files_properties(verifier.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

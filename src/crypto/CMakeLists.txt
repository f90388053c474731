# Those that read JSON are joined to each other, since its header is the heaviest. The arithmetic
# is done in libraries.
steward_library(crypto
  SOURCES key_document.cc key_files.cc secret_file.cc share_file.cc
    bls_combine.cc bls_dleq.cc bls_group.cc bls_key.cc bls_recovery.cc bls_renewal.cc bls_share.cc
    ed25519.cc ed25519_multi.cc emsa_pss.cc fingerprint.cc ideal.cc key_directory.cc
    key_file_io.cc keygen.cc merkle.cc pem.cc plain_site_key.cc rsa_shoup_combine.cc
    rsa_shoup_dealer.cc rsa_shoup_key.cc rsa_shoup_lagrange.cc rsa_shoup_redeal.cc
    rsa_shoup_share.cc secret.cc sha1.cc sha256.cc site_key.cc site_scheme.cc version_entry.cc
    group_keys.cc password_hash.cc caching_signer.cc
  DEPS steward_common steward_blst OpenSSL::Crypto PkgConfig::sodium nlohmann_json::nlohmann_json
    Threads::Threads JOINED COLD)
steward_test(crypto
  SOURCES bls_group_test.cc bls_renewal_test.cc bls_test.cc ed25519_test.cc emsa_pss_test.cc
    ideal_test.cc key_directory_test.cc keygen_test.cc merkle_test.cc plain_site_key_test.cc
    rsa_shoup_redeal_test.cc rsa_shoup_test.cc secret_file_test.cc sha256_test.cc
    site_scheme_test.cc version_entry_test.cc caching_signer_test.cc
  DEPS steward_crypto ${RAPIDCHECK_LIBRARY} JOINED
  CI *.WrongSharesAreFoundExactly*)
# Its names are also those of others.
set_source_files_properties(rsa_shoup_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
steward_test(group_keys SOURCES group_keys_test.cc DEPS steward_crypto)

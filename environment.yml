# These packages of conda-forge build Steward with clang, on any recent Linux and without root.
# docs/systems.md has the commands.
name: steward
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools. Node.js brings npm, which fetches blst.
  - clang >=22
  - clangxx >=22
  - cmake >=4.4
  - gxx >=16  # Clang uses its C++ library.
  - ninja
  - nodejs >=26
  - patch
  - pkg-config
  - python >=3.11
  # Libraries
  - cli11
  - expat
  - fmt
  - icu
  - libboost-devel >=1.81  # libboost-headers lacks the CMake package.
  - libprotobuf
  - libsodium
  - lz4-c
  - mpfr
  - nlohmann_json
  - openssl >=3
  - prometheus-cpp
  - rocksdb
  - spdlog >=1.11  # Older packages contain their own copy of fmt.
  - tomlplusplus
  - zlib
  - zstd
variables:
  CC: clang
  CXX: clang++
  # With this, tools/setup installs nothing, and the build prefers these libraries to the system's.
  STEWARD_CONDA: "1"

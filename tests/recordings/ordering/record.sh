#!/bin/sh
# record.sh TREE CLUSTER_PUB FOLDER: compiles the recorder against the release whose sources and
# release build are in TREE, and writes its recordings into FOLDER. CLUSTER_PUB is the key file of a
# cluster that began with version 0. Never replace a recording with one of today's code.
set -eu
[ $# -eq 3 ] || { echo "usage: $0 TREE CLUSTER_PUB FOLDER" >&2; exit 2; }
here=$(dirname "$0")
build=$1/build/release
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck disable=SC2046
"${CXX:-g++}" -std=c++23 -I"$1/include" -I"$1/src" -isystem "$build/generated" \
  "$here/record.cc" "$here/recording.cc" -o "$work/record" \
  -Wl,--start-group $(find "$build" -name 'libsteward_*.a') -Wl,--end-group \
  $(pkg-config --cflags --libs protobuf-lite libsodium libcrypto libzstd fmt spdlog tomlplusplus gtest)
"$work/record" "$3" "$2"

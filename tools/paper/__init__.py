"""The experiments of `tools/bench paper` (docs/performance.md)."""

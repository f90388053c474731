"""The experiments of `tools/bench paper` (docs/experiments.md)."""

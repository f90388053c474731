"""Parts of tools/check."""

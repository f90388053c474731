"""Parts of tools/reference. Each page has one module, and one file of prose in text/."""

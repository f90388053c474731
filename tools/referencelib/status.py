"""Describes the problem codes and the fields of `steward status --json`.

The fields have no table in the code, so their names are compared with the keys in its sources.
tests/cluster/reference_test.py also compares their paths and types with a real report."""

import re
from collections.abc import Iterator

from referencelib import sources
from referencelib.markdown import from_plain, table

# This matches out["key"] and {"key", value}.
KEY = re.compile(r'(?<=\[")\w+(?="\])|(?<=[\s{(]\{")\w+(?=",)')


def keys_in_code() -> set[str]:
    return {key for path, code in sources.code().items() if path.startswith("cli/status/")
            for function in code.split("\n}\n") if "nlohmann::json" in function
            for key in KEY.findall(function)}


def relinked(remedy: str) -> str:
    """The links of a remedy are relative to docs/operations.md."""
    return remedy.replace("](#", "](operations.md#").replace("](", "](../")


def blocks() -> Iterator[str]:
    text, problems = sources.prose("status"), sources.tables()["problems"]
    sources.require_same("status", "problems", text["problems"], problems)
    paths = [path for section in text["sections"] for path in section["fields"]]
    sources.require_same("status", "fields", re.findall(r"\w+", " ".join(paths)), keys_in_code())

    yield text["introduction"]
    yield table(["Code", "The line says", "Meaning", "What to do"],
                ([f"`{code}`", from_plain(problems[code]["excerpt"].replace("{}", "…")), meaning,
                  relinked(problems[code]["remedy"])] for code, meaning in text["problems"].items()))
    for section in text["sections"]:
        yield f"## {section['title']}"
        yield section.get("about", "")
        if section["within"]:
            yield f"These fields are in each entry of `{section['within'].removesuffix('[].')}`."
        yield table(["Field", "Type", "Meaning"],
                    ([f"`{path}`", *entry.split(": ", 1)] for path, entry in section["fields"].items()))

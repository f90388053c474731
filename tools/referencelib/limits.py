"""Fills the values of constants into text/limits.md.in.

A placeholder is {{UNIT PLACE NAME}}, where PLACE is a file or folder below src/ that defines NAME once.
Many limits are private to one source file, so no program could print them."""

import ast
import operator
import re
from collections.abc import Callable, Iterator

from checks.tree import ROOT
from referencelib import sources

OPERATORS: dict[type, Callable[[int, int], int]] = {
    ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul,
    ast.Div: operator.floordiv, ast.LShift: operator.lshift}
# The first multiple that divides a value is used. Times are in milliseconds.
UNITS = {"bytes": {1 << 30: " GiB", 1 << 20: " MiB", 1 << 10: " KiB", 1: " bytes"},
         "count": {1_000_000: " million", 1: ""},
         "time": {1000: " s", 1: " ms"}}


def constant(place: str, name: str) -> int:
    found = [(path, expression) for path, code in sources.code().items()
             if path.startswith(place) and name in code
             for expression in re.findall(rf"\w {name} =\s+([^;]+);", code)]
    if len(found) != 1:
        raise sources.Mismatch(f"src/{place} defines {name} {len(found)} times instead of once: "
                               f"correct {sources.TEXT}/limits.md.in")
    path, expression = found[0]

    def evaluate(node: ast.expr) -> int:
        if isinstance(node, ast.Constant) and isinstance(node.value, int):
            return node.value
        if isinstance(node, ast.Name):
            return constant(path, node.id)
        if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "limits":
            return constant("wire/limits.h", node.attr)
        if isinstance(node, ast.BinOp) and type(node.op) in OPERATORS:
            return OPERATORS[type(node.op)](evaluate(node.left), evaluate(node.right))
        raise SyntaxError

    python = re.sub(r"'|(?<=\d)(ms|U?LL|U)\b", "", re.sub(r"(?<=\d)s\b", "000", expression))
    try:
        return evaluate(ast.parse(f"({python.replace('::', '.')})", mode="eval").body)
    except SyntaxError:
        raise sources.Mismatch(f"teach {__file__} to compute {name} = {expression}") from None


def filled(template: str) -> str:
    def shown(placeholder: re.Match[str]) -> str:
        words = placeholder[1].split()
        if len(words) != 3 or words[0] not in UNITS:
            raise sources.Mismatch(f"{placeholder[0]} needs a unit ({', '.join(UNITS)}), a place and a name")
        value = constant(*words[1:])
        return next(f"{value // size:,}{unit}" for size, unit in UNITS[words[0]].items() if value % size == 0)

    return re.sub(r"{{([^}]*)}}", shown, template)


def blocks() -> Iterator[str]:
    yield filled((ROOT / sources.TEXT / "limits.md.in").read_text("utf-8"))

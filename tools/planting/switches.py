"""Rewrites a C++ file so that it holds many bugs, of which the environment chooses one at run time.

The body of each function that a bug changes is repeated:

    { if (planted(1)) { body with bug 1 } else if (planted(2)) { ... } else { original body } }
"""

import functools
import hashlib
import re
from collections.abc import Iterator

VARIABLE = "STEWARD_PLANTED_BUG"
PRELUDE = f"""#include <cstdlib>
static bool steward_is_planted(unsigned long long bug) {{
  static const unsigned long long chosen = [] {{
    const char* const text = std::getenv("{VARIABLE}");
    return text == nullptr ? 0 : std::strtoull(text, nullptr, 16);
  }}();
  return bug == chosen;
}}
"""

# Comments, directives and literals. Numbers are among them because they can contain apostrophes.
NOT_STRUCTURE = re.compile(r"""//[^\n]*|/\*.*?\*/|^[ ]*\#(?:\\\n|[^\n])*|R"(\w*)\(.*?\)\1"|"""
                           r""""(?:\\.|[^"\\])*"|\b\d[\w']*|'(?:\\.|[^'\\])*'""", re.S | re.M)
OPENS_SCOPE = re.compile(r"\b(namespace|class|struct|extern)\b[^()=]*$")
# The last initializer of a constructor can end with a brace.
OPENS_BODY = re.compile(r"[)}](\s|&|const|noexcept|override|final|try)*(->[^;{}]+)?$")
RUNS_IN_COMPILER = re.compile(r"\bconst(expr|eval|init)\b")


def switch_of(name: str) -> str:
    """The value of VARIABLE for a bug. It does not depend on the other bugs of the list."""
    return "0x" + hashlib.sha256(name.encode()).hexdigest()[:16]


def function_bodies(text: str) -> Iterator[tuple[int, int]]:
    """The ranges of the outermost bodies that can test a switch, with their braces."""
    code = NOT_STRUCTURE.sub(lambda match: " " * len(match[0]), text)
    declaration = opening = depth = 0
    for token in re.finditer(r"[(){};]", code):
        if depth > 0:
            depth += (token[0] in "({") - (token[0] in ")}")
            if depth == 0 and token[0] == "}" and OPENS_BODY.search(code, declaration, opening):
                if not RUNS_IN_COMPILER.search(code, declaration, opening):
                    yield opening, token.end()
                declaration = token.end()
        elif token[0] in ";}" or (token[0] == "{" and
                                  OPENS_SCOPE.search(code, declaration, token.start())):
            declaration = token.end()
        else:
            opening, depth = token.start(), 1


@functools.cache
def pieces_of(text: str) -> list[str]:
    """Cuts a file so that the pieces at odd positions are the bodies of its functions."""
    cuts = [0, *(offset for body in function_bodies(text) for offset in body), len(text)]
    return [text[begin:end] for begin, end in zip(cuts, cuts[1:])]


def can_switch(original: str, changed: str) -> bool:
    return pieces_of(original)[::2] == pieces_of(changed)[::2]


def with_switches(file: str, original: str, changed: dict[str, str]) -> str:
    """Merges the texts in `changed`, which are keyed by their bugs and must pass can_switch().
    Messages of the compiler and of failed checks keep the line numbers of the original."""
    result = [f'#line 1 "{file}"\n']
    line = 1
    for position, piece in enumerate(pieces_of(original)):
        branches = "".join(
            f'if (::steward_is_planted({switch_of(name)}ULL))\n#line {line} "{file}[{name}]"\n'
            f"{body} else "
            for name, text in sorted(changed.items())
            if (body := pieces_of(text)[position]) != piece)
        result.append(f'{{ {branches}\n#line {line} "{file}"\n{piece} }}' if branches else piece)
        line += piece.count("\n")
    return "".join(result)


def blamed_by(diagnostics: str) -> set[str]:
    """The bugs in whose branches the compiler has reported something."""
    return set(re.findall(r"\[([\w.-]+)\]:\d+", diagnostics))

"""Writes man pages, and completion for bash, zsh and fish, from the programs' --help and docs/.

  manuals.py PREFIX     in which steward is installed
"""

import gzip
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

# The summary that `steward --help` prints names these only in its line of usage.
PROGRAM_OPTIONS = {"-h,--help": "List the subcommands", "--version": "Print the program's version"}


class Verb(NamedTuple):
    words: list[str]         # from the program's name on
    about: str
    usage: str
    options: dict[str, str]  # and positional arguments: as --help writes each, and what it says
    verbs: dict[str, str]

    def choices(self) -> dict[str, str]:
        """What may follow, each with a sentence."""
        flags = {flag: text for head, text in self.options.items()
                 for flag in head.split()[0].split(",") if flag.startswith("--")}
        return {word: first_sentence(text) for word, text in (self.verbs | flags).items()}


def first_sentence(text: str) -> str:
    return re.split(r"[.:](?: |$)", " ".join(text.split()))[0]


def entries(section: str) -> dict[str, str]:
    """An entry is indented by 2, and what is said of it begins in column 30."""
    found = {}
    for first, rest in re.findall(r"^  (\S.*)((?:\n {30}.*)*)", section, re.MULTILINE):
        beside = (not rest or "  " in first
                  or re.match(r".{27} (?!Excludes:|Needs:)[A-Z][a-z]", first) is not None)
        found[first[:28].strip() if beside else first] = (first[28:] if beside else "") + rest
    return {head: " ".join(text.split()) for head, text in found.items()}


def help_of(program: Path, *words: str) -> str:
    return subprocess.check_output([str(program), *words, "--help"], encoding="utf-8")


def read_verbs(program: Path, words: list[str]) -> Iterator[Verb]:
    about, rest = help_of(program, *words[1:]).split("\nUsage: ")
    options, _, listed = rest.partition("\nSubcommands")
    if len(words) == 1:  # The program's own help has two columns, and only a few words for each entry.
        verbs = {word: help_of(program, word).splitlines()[0]
                 for word in re.findall(r"  ([a-z-]+)  ", listed)}
    else:
        verbs = dict(re.findall(r"^  (\S+)\s+(.*(?:\n {30}.*)*)", listed, re.MULTILINE))
    yield Verb(words, about, rest.splitlines()[0], entries(options) or PROGRAM_OPTIONS, verbs)
    for word in verbs:
        yield from read_verbs(program, [*words, word])


def roff(text: str) -> str:
    escaped = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    return re.sub(r"^\.", r"\\&.", escaped, flags=re.MULTILINE)


def man_page(verb: Verb, guides: list[str]) -> str:
    name = "-".join(verb.words)
    lines = [f".TH {name.upper()} 1", ".SH NAME", roff(f"{name} - {first_sentence(verb.about)}"),
             ".SH SYNOPSIS", roff(verb.usage), ".SH DESCRIPTION", roff(verb.about)]
    below = {f"{name}-{word}(1)": first_sentence(text) for word, text in verb.verbs.items()}
    for title, items in (("OPTIONS", verb.options), ("COMMANDS", below)):
        lines += [f".SH {title}"] if items else []
        lines += [f".TP\n\\fB{roff(head)}\\fR\n{roff(text)}" for head, text in items.items()]
    return "\n".join([*lines, ".SH SEE ALSO", roff(", ".join(f"{one}(7)" for one in guides)), ""])


def as_definitions(table: re.Match[str]) -> str:
    """The tables of the reference are too wide for a terminal, so each row becomes a paragraph."""
    heads, _, *rows = ([cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
                       for line in table[0].splitlines())
    labels = [f"*{head}:* " for head in heads[1:]] if len(heads) > 2 else [""]
    return "\n".join(f"{term}\n: " + "  \n".join(label + cell for label, cell in zip(labels, cells) if cell)
                     + "\n" for term, *cells in rows)


def guide_page(name: str, source: Path) -> str:
    title, text = source.read_text("utf-8").split("\n", 1)
    text = re.sub(r"\[([\w-]+)\.md\]\([^)]*\)", r"steward-\1(7)", text)
    text = re.sub(r"\[([^]\n]*)\]\([^)]*\)", r"\1", text.replace("\n##", "\n#"))
    if source.parent.name == "reference":
        text = re.sub(r"(?m)(?:^\|.*\n)+", as_definitions, text)
    return subprocess.check_output(
        ["lowdown", "-stman", "--out-no-smarty", f"-Mtitle={name.upper()}", "-Msection=7"],
        input=f"# NAME\n\n{name} - {title.lstrip('# ')}\n\n# DESCRIPTION\n{text}", encoding="utf-8")


def man_name(page: Path, docs: Path) -> str:
    parts = page.relative_to(docs).with_suffix("").parts
    return "-".join(["steward", *(part for part in parts if part != "README")])


def quoted(text: str) -> str:
    """For all three shells."""
    return "'" + text.replace("\\", "").replace("'", "'\\''") + "'"


# In the first two the longest verb that the line begins with decides; files follow a flag.
def for_bash(verbs: list[Verb]) -> str:
    cases = "".join(f"    {quoted(' '.join([*verb.words, '']))}*) "
                    f"choices={quoted(' '.join(verb.choices()))} ;;\n" for verb in reversed(verbs))
    return f"""_steward() {{
  local choices
  [[ $3 != -* || $2 == -* ]] || return 0
  case "steward ${{COMP_WORDS[*]:1:COMP_CWORD-1}} " in
{cases}  esac
  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$2")
}}
complete -o default -F _steward steward
"""


def for_zsh(verbs: list[Verb]) -> str:
    cases = "".join(f"  {quoted(' '.join([*verb.words, '']))}*) choices=("
                    + " ".join(quoted(f"{word}:{text}") for word, text in verb.choices().items())
                    + ") ;;\n" for verb in reversed(verbs))
    return f"""#compdef steward
local -a choices
case "steward ${{words[2,CURRENT-1]}} " in
{cases}esac
[[ $words[CURRENT-1] != -* || $PREFIX == -* ]] && _describe steward choices || _files
"""


def for_fish(verbs: list[Verb]) -> str:
    lines = []
    for verb in verbs:
        begins = " ".join(["^[^ ]+", *verb.words[1:]]) + ("$" if verb.verbs else "( |$)")
        condition = quoted(f"commandline -opc | string join ' ' | string match -qr '{begins}'")
        for word, text in verb.choices().items():
            what = f"-f -a {word}" if word in verb.verbs else f"-l {word[2:]}"
            lines.append(f"complete -c steward -n {condition} {what} -d {quoted(text)}\n")
    return "".join(lines)


def main(prefix: Path) -> None:
    verbs = list(read_verbs(prefix / "bin/steward", ["steward"]))
    docs = (prefix / "share/doc/steward/docs").resolve()
    pages = sorted(docs.rglob("*.md"))
    # The pages of a folder are too many for SEE ALSO.
    guides = [man_name(path, docs) for path in pages if path.parent == docs]
    files = {"bash-completion/completions/steward": for_bash(verbs),
             "zsh/vendor-completions/_steward": for_zsh(verbs),
             "fish/vendor_completions.d/steward.fish": for_fish(verbs)}
    trusted = read_verbs(prefix / "bin/steward-trusted", ["steward-trusted"])
    files |= {f"man/man1/{'-'.join(one.words)}.1.gz": man_page(one, guides)
              for one in [*verbs, *trusted]}
    files |= {f"man/man7/{man_name(path, docs)}.7.gz": guide_page(man_name(path, docs), path)
              for path in pages}
    for name, text in files.items():
        path = prefix / "share" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        content = text.encode()
        path.write_bytes(gzip.compress(content, mtime=0) if path.suffix == ".gz" else content)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    main(Path(sys.argv[1]))

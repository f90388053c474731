"""Describes the subcommands and options by their --help, and lists variables and exit codes."""

import re
import sys
from collections import Counter
from collections.abc import Iterable, Iterator

from checks.tree import ROOT
from referencelib import sources
from referencelib.markdown import fenced, from_plain, names, table

sys.path.append(str(ROOT / "packaging"))
from manuals import Verb, first_sentence, read_verbs

# An option that so many subcommands share, with the same help, is described only once.
COMMON_FROM = 15


def tidied(head: str, about: str) -> tuple[str, str]:
    """Turns the parser's remarks on an option into sentences, which are the same on every machine."""
    if not about:
        raise sources.Mismatch(f"give the option {head} a help text")
    # These two are required only on a machine without an installed cluster, as their help says.
    head = re.sub(r" REQUIRED(?= \(Env:STEWARD_(CLUSTER|KEYS)\))", "", head)
    head = re.sub(r":\w+ in \[(\S+) - (\S+)\]", r"[\1..\2]", head)
    head, *remarks = re.split(r" (Needs|Excludes): ", head)
    # The help may explain each choice on a line of its own.
    for choice in re.findall(r"[\w-]+(?=[,}])", head):
        about = about.replace(f" {choice}: ", f"; `{choice}`: ").replace(":; ", ": ")
    sentences = [about.removesuffix(".")]
    # The parser lists the other options in the order of their addresses in memory.
    for relation, others in zip(remarks[::2], remarks[1::2]):
        sentences.append(f"It {relation.lower()} {names(sorted(others.split()))}")
    return head.replace(",", ", "), ". ".join(sentences) + "."


def options_of(verb: Verb) -> list[tuple[str, str]]:
    return [tidied(head, about) for head, about in verb.options.items() if head != "-h,--help"]


def link_to(verb: Verb) -> str:
    return f"[`{' '.join(verb.words)}`](#{'-'.join(verb.words)})"


def table_of_options(options: Iterable[tuple[str, str]]) -> str:
    return table(["Argument", "Meaning"], ([f"`{head}`", from_plain(about)] for head, about in options))


def table_of_variables(verbs: list[Verb], others: dict[str, str]) -> str:
    flags: dict[str, set[str]] = {}
    for head in (head for verb in verbs for head in verb.options):
        for variable in re.findall(r"\(Env:(\w+)\)", head):
            flags.setdefault(variable, set()).add(head.split()[0])
    read = re.findall(r'(?:getenv\("|"(?=STEWARD_))(\w+)"', "".join(sources.code().values()))
    meanings = {name: f"See {link_to(verb)}." for verb in verbs
                for name in re.findall(r"\w+", " ".join([verb.about, *verb.options.values()])) if name in read}
    meanings |= {name: f"The default of {names(sorted(flags[name]))}." for name in flags} | others
    sources.require_same("command-line", "variables", meanings, [*read, *flags])
    return table(["Variable", "Meaning"], ([f"`{name}`", meanings[name]] for name in sorted(meanings)))


def table_of_exit_codes(meanings: dict[str, str]) -> str:
    codes = re.findall(r"constexpr int kExit\w+ = (\d+);", "".join(sources.code().values()))
    for unit in (ROOT / "packaging/systemd").rglob("*.*"):
        codes += re.findall(r"_EXIT_CODE=(\d+)", unit.read_text("utf-8")) if unit.is_file() else []
    sources.require_same("command-line", "exit codes", meanings, codes)
    return table(["Code", "Meaning"], meanings.items())


def blocks() -> Iterator[str]:
    text = sources.prose("command-line")
    # The first entry is `steward` itself, whose help only lists the others.
    _, *verbs = (verb for name in ("steward", "steward-trusted")
                 for verb in read_verbs(sources.program(f"src/cli/{name}"), [name]))
    uses = Counter(option for verb in verbs for option in options_of(verb))
    common = [option for option, count in uses.items() if count >= COMMON_FROM]

    yield text["introduction"]
    yield table(["Command", "Purpose"],
                ([link_to(verb), from_plain(first_sentence(verb.about))] for verb in verbs))
    yield from ("## Common options", text["common"], table_of_options(common))
    yield from ("## Environment variables", text["environment"], table_of_variables(verbs, text["variables"]))
    yield from ("## Exit codes", table_of_exit_codes(text["exit_codes"]))
    yield from ("## Output files", text["output"])
    for verb in verbs:
        yield f"{'#' * max(2, len(verb.words))} {' '.join(verb.words)}"
        yield fenced(f"{verb.usage}\n\n{verb.about}")
        yield table_of_options(option for option in options_of(verb) if option not in common)
        if shared := [head.split()[0] for head, about in options_of(verb) if (head, about) in common]:
            yield f"It takes these [common options](#common-options): {names(shared)}."

"""Checks that the program of a trusted node contains no code that handles the service's data."""

import re
from pathlib import Path

from checks.tree import ROOT, Problems, run_or_die

PROGRAMS = Path("build/release/src/cli")

# A name counts wherever it is in a symbol, so also as the argument of a template.
FORBIDDEN = {
    "the key-value service": r"steward::kv::",
    "the provenance log": r"steward::audit::",
    "the Accountability Graph": r"steward::accountability::",
    "the archive of the graph": r"steward::archive::",
    "the record store": r"steward::records::",
    "the services' interface to records": r"steward::Records\b",
    "the execution of updates": r"steward::state::(Execution|ServiceRunner|StatePages)\b",
    "the rest of a server's state": r"steward::state::(Snapshots|ClientAnswers|StateTransfer)\b",
    "the gateway": r"steward::gateway::",
    "the client of the service": r"steward::connect::ClusterBackend\b",
}


def forbidden_in(program: Path) -> dict[str, str]:
    """One symbol for each forbidden part that the program contains."""
    symbols = run_or_die(["nm", "--demangle", "--format=just-symbols", str(program)]).splitlines()
    found = {part: next(filter(re.compile(pattern).search, symbols), "")
             for part, pattern in FORBIDDEN.items()}
    return {part: symbol for part, symbol in found.items() if symbol}


def check_trusted_program(problems: Problems) -> None:
    trusted, whole = PROGRAMS / "steward-trusted", PROGRAMS / "steward"
    for program in (trusted, whole):
        if not (ROOT / program).exists():
            problems.add(program, 0, "is not built: run tools/build first, or use --no-symbols")
            return
    for part, symbol in forbidden_in(trusted).items():
        problems.add(trusted, 0, f"a trusted node may not link {part}, but it has {symbol}")
    # These two show that the absence of a name proves something.
    if "steward::trusted::" not in run_or_die(["nm", "--demangle", str(trusted)]):
        problems.add(trusted, 0, "has no symbols to check")
    for part in sorted(FORBIDDEN.keys() - forbidden_in(whole).keys()):
        problems.add(whole, 0, f"has no symbol of {part}: correct its pattern in "
                               "tools/checks/trusted_program.py")
    # A shared library would bring code without showing its symbols.
    if re.search(r"NEEDED.*libsteward", run_or_die(["readelf", "--dynamic", str(trusted)])):
        problems.add(trusted, 0, "a trusted node may not link libsteward")

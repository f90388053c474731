"""The data set: what this machine's package index says of each Debian package."""

import shutil
import subprocess


def generated_records(count: int) -> list[tuple[bytes, bytes]]:
    """Returns records of a similar size, for a machine without such an index."""
    return [(b"record-%d" % number, b"This is the generated value of record number %d." % number)
            for number in range(count)]


def read_packages(count):
    """Up to `count` pairs (package, 'version TAB size TAB first line of the description')."""
    if not shutil.which("apt-cache"):
        return []
    output = subprocess.run(["apt-cache", "dumpavail"], check=True, capture_output=True).stdout
    records = {}
    for paragraph in output.split(b"\n\n"):
        fields = {}
        for line in paragraph.split(b"\n"):
            name, colon, value = line.partition(b": ")
            if colon and not line.startswith(b" "):
                fields.setdefault(name, value.strip())
        if b"Package" not in fields or b"Version" not in fields:
            continue
        value = b"\t".join(fields.get(name, b"")
                           for name in (b"Version", b"Size", b"Description"))
        records.setdefault(fields[b"Package"], value)
        if len(records) == count:
            break
    return list(records.items())

"""What rests on what in Debian, read from `Packages` and followed without Steward's help.

The rules are those of docs/accountability.md ("Files"), in the plainest way that takes
seconds. Nothing here is taken from the program that it is held against.
"""

import re
from collections import defaultdict
from functools import lru_cache
from itertools import chain

FIELD = re.compile(r"^(Package|Version|Source|Depends|Pre-Depends|Provides|Built-Using|"
                   r"Static-Built-Using): *(.*)", re.MULTILINE)
RELATION = re.compile(r"([^\s:(\[]+)(:\w+)?\s*(?:\(\s*([<>=]+)\s*([^\s)]+)\s*\))?")


@lru_cache(maxsize=None)
def order_of(version):
    """What versions are compared by: Debian Policy, 5.6.12."""
    epoch, colon, rest = version.partition(":")
    if not colon:
        epoch, rest = "0", version
    upstream, dash, revision = rest.rpartition("-")
    if not dash:
        upstream, revision = rest, ""
    return int(epoch), order_of_part(upstream), order_of_part(revision)


def order_of_part(text):
    pieces = []
    for other, digits in re.findall(r"(\D*)(\d*)", text):
        letters = [-1 if c == "~" else ord(c) if c.isalpha() else ord(c) + 256 for c in other]
        pieces.append(([*letters, 0], int(digits or 0)))
    while pieces and pieces[-1] == ([0], 0):
        pieces.pop()
    return [*pieces, ([0], 0)]


def satisfies(version, relation, wanted):
    mine, other = order_of(version), order_of(wanted)
    return {"<<": mine < other, "<=": mine <= other, "=": mine == other, ">=": mine >= other,
            ">>": mine > other}[relation]


@lru_cache(maxsize=None)
def alternatives(group):
    """[(name, ":any" or None, relation or None, version or None), …]"""
    return [RELATION.match(part.strip()).groups() for part in group.split("|")]


def split_field(field):
    return [alternatives(group.strip()) for group in field.split(",") if group.strip()]


class Package:
    def __init__(self, fields, file):
        self.files = {file}
        self.name, self.version = fields["Package"], fields["Version"]
        self.item = f"{self.name}={self.version}"
        self.depends = (split_field(fields.get("Pre-Depends", "")) +
                        split_field(fields.get("Depends", "")))
        self.provides = [group[0] for group in split_field(fields.get("Provides", ""))]
        source, _, version = fields.get("Source", self.name).partition(" ")
        self.source = (source, version.strip("()") or self.version)
        self.built_using = [(group[0][0], group[0][3]) for field in ("Built-Using", "Static-Built-Using")
                            for group in split_field(fields.get(field, ""))]

    def meets(self, name, relation, wanted):
        versions = [self.version] if self.name == name else []
        versions += [version for provided, _, _, version in self.provides if provided == name]
        return any(not relation or version and satisfies(version, relation, wanted)
                   for version in versions)


def read_packages(texts):
    """Of one release: {item: Package}. What comes twice counts once."""
    packages = {}
    for file, text in enumerate(texts):
        for paragraph in text.split("\n\n"):
            if fields := dict(FIELD.findall(paragraph)):
                package = Package(fields, file)
                packages.setdefault(package.item, package).files.add(file)
    return packages


def needs_of(packages):
    """{item: [a set of items, of which one is enough, for each need]}"""
    versions, providers = defaultdict(list), defaultdict(set)
    for package in packages.values():
        versions[package.name].append(package)
        for name, _, _, _ in package.provides:
            providers[name].add(package.name)
    for same in versions.values():
        same.sort(key=lambda package: order_of(package.version), reverse=True)

    def needs_in(group, own_files):
        offers = defaultdict(set)  # by file
        for name, _, relation, wanted in group:
            for other in {name} | providers.get(name, set()):
                able = [one for one in versions.get(other, []) if one.meets(name, relation, wanted)]
                for file in chain.from_iterable(one.files for one in able):
                    offers[file].add(able[0].item)
        return [offer | offers.get(own, set()) for offer in offers.values() for own in own_files]

    needs = {item: [need for group in package.depends for need in needs_in(group, package.files)]
             for item, package in packages.items()}
    for same in versions.values():
        for newer, older in zip(same, same[1:]):
            needs[newer.item].append({older.item})
    built_of = defaultdict(list)
    for package in packages.values():
        built_of[package.source].append(package.item)
    for package in packages.values():
        for source in package.built_using:
            for item in built_of.get(source) or ["src:{}={}".format(*source)]:
                needs[package.item].append({item})
                needs.setdefault(item, [])
    return needs


def reverse(edges):
    found = defaultdict(set)
    for item, others in edges.items():
        for other in others:
            found[other].add(item)
    return found


def closure(edges, start, without=()):
    """All that can be reached, the start included."""
    found, queue = {start}, [start]
    while queue:
        for other in edges.get(queue.pop(), ()):
            if other not in found and other not in without:
                found.add(other)
                queue.append(other)
    return found


def circles_of(forward, backward):
    """{item: one of those that rest on each other, the same for all of them}, after Kosaraju."""
    finished, seen = [], set()
    for start in forward:
        walk = [(start, iter(forward[start]))] if start not in seen else []
        seen.add(start)
        while walk:
            item, rest = walk[-1]
            following = next((other for other in rest if other not in seen), None)
            if following is None:
                finished.append(item)
                walk.pop()
            else:
                seen.add(following)
                walk.append((following, iter(forward[following])))
    circle = {}
    for start in reversed(finished):
        if start not in circle:
            circle.update(dict.fromkeys(closure(backward, start, circle), start))
    return circle


class Taint:
    """What falls with an item."""

    def __init__(self, needs):
        forward = {item: set().union(*groups) for item, groups in needs.items()}
        self.dependents = reverse(forward)
        self.circle = circles_of(forward, self.dependents)
        self.members = defaultdict(list)
        for item, circle in self.circle.items():
            self.members[circle].append(item)
        self.needs = []                 # (whose circle's, how many circles can meet it)
        self.meets = defaultdict(list)  # by circle, which of these it can meet
        for item, groups in needs.items():
            for group in groups:
                able = {self.circle[other] for other in group}
                if self.circle[item] in able:
                    continue
                for circle in able:
                    self.meets[circle].append(len(self.needs))
                self.needs.append((self.circle[item], len(able)))

    def without_alternatives(self, item):
        return closure(self.dependents, item)

    def of(self, item):
        fallen, queue, failed = {self.circle[item]}, [self.circle[item]], defaultdict(int)
        while queue:
            for need in self.meets[queue.pop()]:
                failed[need] += 1
                circle, able = self.needs[need]
                if failed[need] == able and circle not in fallen:
                    fallen.add(circle)
                    queue.append(circle)
        return {member for circle in fallen for member in self.members[circle]}


def dependents_as_apt_has_them(packages):
    """{name: names}: `apt-cache rdepends` looks at names only. To it a virtual package is another
    one than those that provide it, and so is NAME:any."""
    found = defaultdict(set)
    for package in packages.values():
        for name, qualifier, _, _ in chain.from_iterable(package.depends):
            if not qualifier:
                found[name].add(package.name)
    return found

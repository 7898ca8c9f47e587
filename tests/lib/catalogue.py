#!/usr/bin/env python3
"""catalogue.py TURNCOAT [TARGETS]: checks that the generated pages of the manual are up to date. TC_GOLDEN_UPDATE=1 rewrites them.

The introduction of each page, above MARK, is written by hand. The rest comes from the .def tables and from what TURNCOAT prints.
Some protocols load only beside the schemas of their programs, in TARGETS/NAME. Without TARGETS, the page keeps what it says of them.
"""
import ast
import difflib
import functools
import os
import re
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path

MANUAL = Path("reference/manual")
MARK = "<!-- The rest is generated. To rewrite it: TC_GOLDEN_UPDATE=1 tests/run docs -->"
NEED_SCHEMAS = ("smartbft", "relab-hotstuff")
PROBED = ("pbft", "hotstuff", "chained-hotstuff", "tendermint", "aleph")
STRING = r'"(?:[^"\\]|\\.)*"'
ITEM = r"- |\d+\. "  # the beginning of an item of a list
# The pages of keys, each with its scopes of lua/host/api/api.h and their headings.
KEYS = {
    "attack": {"ATTACK": "The attack file", "HANDLER": "Handlers", "VERDICT": "Actions", "CONTEXT": "The context `c`",
               "PATTERN": "A pattern", "MATCH": "A match", "MESSAGE": "A message `m`", "EVENT": "An event `e`", "GLOBAL": "Other globals"},
    "scenario": {"SCENARIO": "The scenario file", "LOAD": "Keys of `load`", "NETWORK": "Keys of `network`", "DISK": "Keys of `disk`",
                 "CLOCK": "An entry of `clocks`", "SIGNATURES": "Keys of `signatures`", "SWEEP": "Keys of `sweep`"},
    "cluster": {"CLUSTER": "The cluster file", "REPLICA": "An entry of `replicas`", "TLS": "Keys of `tls`", "LINKS": "Keys of `links`",
                "REGIONS": "Keys of `regions`"},
    "protocol": {"PROTOCOL": "The protocol file", "SAYING": "An entry of `says`", "SIGN": "Keys of `sign`", "STACK": "Keys of `link`",
                 "FRAME": "Keys of `frame`", "FORK": "A file that extends `cometbft`", "FORK_MESSAGE": "An entry of `messages`",
                 "COMPUTE": "What your functions can use"},
    "rules": {"RULES": "Keys of `rules`", "PREMISE": "Preconditions"},
    "model": {"MODEL": "The model file", "NODE": "A replica or client `r`"},
    "probe": {"PROBE": "The probe file", "QUESTION": "A question"},
    "suite": {
        "SUITE": "The suite file",
        "ENTRY": "An entry of `scenarios`",
        "KNOWN": "The file of a known finding",
        "QUARANTINE": "An entry of a quarantine file",
    },
}
Blocks = Iterator[str]


# ---- sources ----

@functools.cache
def ask(*words: str, cwd: str = ".") -> str:
    return subprocess.run([os.path.abspath(sys.argv[1]), *words], cwd=cwd, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout


@functools.cache
def explain(name: str) -> str:
    """'turncoat help NAME', with a library that lacks the folders which take longest to search."""
    with tempfile.TemporaryDirectory() as folder:
        for path in Path("lua").iterdir():
            if path.name not in ("attacks", "conformance", "scenarios", "suites", "probes"):
                Path(folder, path.name).symlink_to(path.resolve())
        return ask("help", name, "--lua-dir", folder)


def list_kind(kind: str, *options: str) -> dict[str, str]:
    return dict(re.findall(r"^  (\S+) +(.*)", ask("list", kind, *options), re.M))


def read_labelled(text: str, label: str) -> list[str]:
    """What follows each such label in a help text, with its continuation lines."""
    return re.findall(rf"^{label} +(.*(?:\n {{10}}.*)*)", text, re.M)


def read_argument(text: str) -> str:
    """Adjacent strings are joined, without the macros among them. An argument without a string stays as it is written."""
    strings = re.findall(STRING, text)
    return "".join(map(ast.literal_eval, strings)) if strings else text.strip()


@functools.cache
def read_table(path: str, macro: str) -> list[list[str]]:
    """The arguments of each use of the macro, which is a pattern for the start of a line."""
    rows = re.findall(rf'^{macro}\(((?:{STRING}|[^"()])*)\)', Path(path).read_text(), re.M)
    cells = [re.findall(rf'(?:{STRING}|[^",])+', row) for row in rows]
    return [[read_argument(cell) for cell in row] for row in cells]


def read_entries(kind: str, names: Iterable[str]) -> dict[str, str]:
    """The explanations in catalogue.def, which must have exactly these names."""
    found = {name: paragraphs(text) + ("\n\n" + prose(needs, "**Needs:** ") if needs else "")
             for of, name, text, needs in read_table("proxy/commands/cli/catalogue.def", "TC_ENTRY") if of == kind}
    if differing := set(found) ^ set(names):
        sys.exit(f"proxy/commands/cli/catalogue.def and the program differ in the {kind} {', '.join(sorted(differing))}")
    return found


# ---- Markdown ----

def prose(text: str, lead: str = "") -> str:
    """A paragraph of plain text after `lead`, which is Markdown. It is an item of a list if `lead` begins as one."""
    parts = re.sub(r"'(turncoat [^'`]*)'", r"`\1`", " ".join(text.split())).split("`")
    parts[::2] = [re.sub(r"([\\*<]|(?<=\])\()", r"\\\1", part) for part in parts[::2]]
    parts[1::2] = [part.replace(" ", "\0") for part in parts[1::2]]
    whole = re.sub(r" (?=([-+>#=]|\d+[.)]) )", "\0", "`".join(parts))  # these would begin a new block at the start of a line
    indent = " " * len(item[0]) if (item := re.match(ITEM, lead)) else ""
    return textwrap.fill(lead + whole, 120, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False).replace("\0", " ")


def paragraphs(text: str) -> str:
    """A text of a .def table, in which each line is a paragraph or an item of a list."""
    blocks: list[str] = []
    for line in text.split("\n"):
        lead = item[0] if (item := re.match(ITEM, line)) else ""
        block = prose(line.removeprefix(lead), lead)
        if lead and blocks and re.match(ITEM, blocks[-1]):
            blocks[-1] += "\n" + block
        else:
            blocks.append(block)
    return "\n\n".join(blocks)


def sentence(text: str) -> str:
    return text[0].upper() + text[1:] + ("" if text[-1] in ".?" else ".")


def definitions(pairs: Iterable[tuple[str, str]]) -> str:
    return "\n".join(prose(text, f"- `{name}`: ") for name, text in pairs)


def facts(pairs: dict[str, str]) -> str:
    return "\n".join(prose(text, f"- **{label}:** ") for label, text in pairs.items() if text)


# ---- the pages ----

def list_conformance() -> dict[str, str]:
    return list_kind("attacks", "--tag", "conformance")


def list_attacks() -> dict[str, str]:
    return {name: summary for name, summary in list_kind("attacks").items() if name not in list_conformance()}


def list_fitting(protocol: str) -> list[str]:
    if protocol in NEED_SCHEMAS and len(sys.argv) < 3:
        page = (MANUAL / "catalogue/attacks.md").read_text()
        old = re.findall(r"^## (\S+)$.*?\*\*Fits:\*\* (.*?)\.$", page, re.M | re.S)
        if added := set(list_attacks()) - {name for name, _ in old}:
            sys.exit(f"It is not known whether {protocol} fits {', '.join(sorted(added))}: TC_GOLDEN_UPDATE=1 tests/run described/matrix")
        return [name for name, fits in old if (protocol in re.split(r"[\s,]+", fits)) != fits.startswith("all")]
    folder = f"{sys.argv[2]}/{protocol}" if protocol in NEED_SCHEMAS else "."
    return ask("list", "attacks", "--names", "--protocol", protocol, cwd=folder).split()


def without_bug_reports(source: str) -> str:
    """The manual does not name bugs of other projects that may still be open. The attack's file keeps the credit."""
    return "; ".join(part for part in source.split("; ") if not re.search(r"\bissues? \d|GHSA-", part))


def attacks() -> Blocks:
    fitting = {protocol: list_fitting(protocol) for protocol in list_kind("protocols") | list_kind("models")}
    longer = {name: text for of, name, text, _ in read_table("proxy/commands/cli/catalogue.def", "TC_ENTRY") if of == "attack"}
    for name, summary in (list_attacks() | longer).items():
        said = functools.partial(read_labelled, ask("help", f"lua/attacks/{name}.lua"))
        fits = [protocol for protocol in fitting if name in fitting[protocol]]
        others = [protocol for protocol in fitting if protocol not in fits]
        most = "all protocols and models" + (" except " + ", ".join(others) if others else "")
        yield f"## {name}"
        first, _, details = summary.partition("\n")
        yield prose(first) + f"\n([script](../../../lua/attacks/{name}.lua))"
        yield paragraphs(details)
        yield facts({"Needs": " ".join(map(sentence, said("needs"))),
                     "Reads messages": ", ".join(re.findall(r"all kinds|\w+", "".join(said("messages")))),
                     "Expects": " ".join(sentence(part) for part in "".join(said("asserts")).split("; ") if part),
                     "Fits": (most if len(others) < len(fits) else ", ".join(fits)) + ".",
                     "Tags": ", ".join("".join(said("tags")).split()), "Source": without_bug_reports("".join(said("source")))})
        if arguments := re.findall(r"--arg (.*?)   (.*)", "".join(said("arguments"))):
            yield "Arguments:"
            yield definitions(arguments)
    yield "## Conformance tests"
    yield ("Each of these attacks plays one scenario of a protocol's paper. "
           "[Their section](../attacks.md#conformance-tests) says how to use them.")
    for name, summary in list_conformance().items():
        said = functools.partial(read_labelled, ask("help", f"lua/conformance/{name}.lua"))
        yield f"### {name}"
        yield prose(summary) + f"\n([script](../../../lua/conformance/{name}.lua))"
        yield facts({"Needs": " ".join(map(sentence, said("needs"))), "Source": "".join(said("source"))})


def probes() -> Blocks:
    summaries = list_kind("probes")
    for name, entry in read_entries("probe", summaries).items():
        yield from (f"## {name}", prose(summaries[name]), entry)
        known: set[str] = set()
        for protocol in PROBED:
            listed = "".join(re.findall(rf"^{name}\n((?:  .*\n)*)", ask("probe", "--protocol", protocol, "--list"), re.M))
            # A question is shown once, and not again for each step of each protocol.
            questions = []
            for question, text in re.findall(r"^  (\S+) +(.*)", listed, re.M):
                stem = re.sub(r"^(certify-)?(prepare|precommit|commit|decide)-", "", question)
                if stem not in known:
                    known.add(stem)
                    questions.append((question, text))
            if questions:
                yield f"{'Further questions' if len(known) > len(questions) else 'Questions'}, as they are named for {protocol}:"
                yield definitions(questions)


def advise(oracle: str, level: str) -> Blocks:
    for of, keys, headline, means, check in read_table("reports/advice.def", "TC_ADVICE"):
        if of == oracle and bool(keys) == bool(level):
            if keys:
                yield f"{level} {sentence(headline)[:-1]}"
                yield prose(", ".join(f"`{key}`" for key in keys.split()) + ".", "**Reported as:** ")
            yield prose(means, "**What a finding means:** ")
            yield prose(check, "**What to check:** ")


def oracles() -> Blocks:
    groups: dict[str, list[str]] = {}
    for name, entry in read_entries("oracle", list_kind("oracles")).items():
        special = advise(name, "####") if name != "justification" else ["[The catalogue of rules](rules.md) has advice for each rule."]
        groups.setdefault(read_labelled(explain(name), "type")[0], []).extend([f"### {name}", entry, *advise(name, ""), *special])
    for title, blocks in groups.items():
        heading, meaning = title.split(". ", 1)
        yield from (f"## {heading}", prose(meaning), *blocks)


def rules() -> Blocks:
    yield "## What to check"
    yield from advise("justification", "###")
    table = read_table("proxy/commands/cli/rule.def", "TC_RULE")
    for protocol in dict.fromkeys(row[0] for row in table):
        yield f"## The rules of {protocol}"
        for _, names, text, source in (row for row in table if row[0] == protocol):
            yield from ("### " + names.replace("|", ", "), prose(f"{text} ({source})"))


def excuses() -> Blocks:
    duties = {"DECIDE": "decide", "VOTE": "vote", "REMEMBER": "remember its votes", "RUN": "keep running"}
    for _, name, oracle, duty, reason, end, cure in read_table("oracles/facts/excuses.def", "TC_EXCUSE"):
        spared = " or ".join(duties[word] for word in re.findall(r"TC_DUTY_(\w+)", duty))
        outcome = ("The run can pass while this excuse lasts." if cure == "NULL" else
                   f"If the run ends first, the claim stays open. In that case, {cure}.")
        yield f"## {name}"
        yield prose(f"The replica {reason}. The oracle `{oracle}` does not require it to {spared} until {end}. {outcome}")


def strategies() -> Blocks:
    code = "".join(path.read_text() for path in Path("lua/hunt").glob("*.lua"))
    kinds = re.findall(r"^(?:faults\.|incidents\.|lies\.|fields\.|local lies = \{\s+)(\w+) =", code, re.M)
    for heading, entries in (("Strategies", read_entries("strategy", list_kind("strategies"))),
                             ("Kinds of faults", read_entries("fault", kinds))):
        yield f"## {heading}"
        yield from (f"### {name}\n\n{entry}" for name, entry in entries.items())


def metrics() -> Blocks:
    for _, name, unit, *_, text in read_table("oracles/metrics/metrics.def", "TC_METRIC"):
        said = read_labelled(explain("metrics"), name)[0]
        statistics, _, tags = "".join(re.findall(r"thresholds: (.*)", said)).partition("; tags: ")
        yield from (f"## {name}", prose(text))
        yield facts({"Unit": "time" if unit == "ns" else unit, "Statistics": statistics, "Tags": tags,
                     "Prometheus": "".join(f"`{series}`" for series in re.findall(r"--metrics: +(.*)", said))})


def notes() -> Blocks:
    table = Path("proxy/base/notes.def").read_text()
    for group in table.split("\n\n"):
        yield from (f"## {heading}" for heading in re.findall(r"^/\* (.*)\. \*/$", group, re.M))
        kinds = re.findall(r'^TC_NOTE\(\w+, "(.*)"\) +/\* (.*) \*/$', group, re.M)
        if len(kinds) != len(re.findall(r"^TC_NOTE", group, re.M)):
            sys.exit("proxy/base/notes.def: each kind of note needs a comment on its line, which the manual shows")
        yield definitions(kinds)


def windows() -> Blocks:
    yield "## What is measured of the replica"
    yield definitions((column, meaning) for _, column, meaning in read_table("oracles/suspects/feature.h", " +X"))


def schemes() -> Blocks:
    rows = ["| scheme | bytes | µs to sign | µs to verify | ns for each further signer of an aggregate | measured with |",
            "|---|--:|--:|--:|--:|---|"]
    for name, size, sign, verify, further, source in read_table("injectors/signature_schemes.def", "TC_SIGNATURE_SCHEME"):
        aggregate = "" if further == "0" else further
        rows.append(f"| `{name}` | {size} | {sign} | {verify} | {aggregate} | {source} |")
    yield "\n".join(rows)


def library() -> Blocks:
    for kind in ("protocols", "models", "suites", "bugs"):
        yield from (f"## {kind.title()}", definitions(list_kind(kind).items()))
        for of, name, text, _ in read_table("proxy/commands/cli/catalogue.def", "TC_ENTRY"):
            if of + "s" == kind:
                yield from (f"### {name}", paragraphs(text))


def families() -> Blocks:
    titles = {"words": "Settings", "measures": "Metrics", "not": "Built-in oracles that it switches off"}
    for name, summary in list_kind("families").items():
        said = explain(name).split(f"family {name}: ")[1].split("\nprotocol ")[0]
        yield from (f"## {name}", prose(summary))
        parts = {title: re.findall(r"  (\S+) +(.*)", rows) for title, rows in re.findall(r"^(\w+).*\n((?:  .*\n)+)", said, re.M)}
        yield from (f"{heading}:\n\n{definitions(parts[title])}" for title, heading in titles.items() if title in parts)
        yield from (prose(names + ".", "Facts that it reads: ") for names in read_labelled(said, "facts:"))
        for oracle, text in parts.get("oracles", []):
            yield from (f"### The oracle {oracle}", prose(sentence(text)), *advise(oracle, ""), *advise(oracle, "####"))


def words(table: str) -> Blocks:
    path = f"proxy/commands/cli/{table}.def"
    rows = iter(read_table(path, "TC_WORD"))
    for heading in re.findall(r"^(?:/\* ---- (.*) ---- \*/|TC_WORD)", Path(path).read_text(), re.M):
        if heading:
            yield f"## {heading.capitalize()}"
            continue
        names, text, see = next(rows)
        name, *others = names.split("|")
        places = [f"[{place}](../{place})" if place.endswith(".md") else f"`{place}`" for place in see.split("|")]
        yield from (f"### {name}", prose(", ".join(others) + ".", "Also: ") if others else "", paragraphs(text))
        yield f"See {', '.join(places)}."


def commands() -> Blocks:
    for name in re.findall(r"^  ([a-z]+)  ", ask("help"), re.M):
        usage, text, options, page = ask("help", name).split("\n\n")
        page = re.findall(r"(?:keys/|catalogue/)?[\w-]+\.md$", page)[0]
        yield from (f"## {name}", f"```text\n{usage.removeprefix('usage: ')}\n```", prose(text))
        if page != "keys/commands.md":
            yield f"See [{page}](../{page})."
        yield definitions(row for row in re.findall(r"^  (--\S+(?: \S+)?)\s+(.*(?:\n {24}.*)*)", options, re.M) if row[0] != "--help")


def keys(scopes: dict[str, str]) -> Blocks:
    table = [row for path in sorted(Path("lua/host/api").glob("*.def")) for row in read_table(str(path), "TC_API")]
    if homeless := {row[0] for row in table}.difference(*KEYS.values()):
        sys.exit(f"{sys.argv[0]}: KEYS has no page for {', '.join(homeless)}")
    for scope, heading in scopes.items():
        yield f"## {heading}"
        for _, name, signature, gives, text in (row for row in table if row[0] == scope):
            yield from (f"### {name}", f"`{signature}`" + (prose(gives, " → ") if gives else ""), paragraphs(text))


def main() -> int:
    pages = {f"keys/{name}": keys(scopes) for name, scopes in KEYS.items()} | {"keys/commands": commands()}
    pages |= {"keys/result": words("result"), "catalogue/glossary": words("word")}
    for make in (strategies, rules, excuses, metrics, notes, windows, schemes, library, families, oracles, probes, attacks):
        pages[f"catalogue/{make.__name__}"] = make()
    for name, blocks in pages.items():
        path = MANUAL / f"{name}.md"
        old = path.read_text()
        new = "\n\n".join([old.split(MARK)[0].rstrip(), MARK, *filter(None, blocks)]) + "\n"
        if os.environ.get("TC_GOLDEN_UPDATE"):
            path.write_text(new)
        elif new != old:
            changes = list(difflib.unified_diff(old.splitlines(), new.splitlines(), n=0, lineterm=""))
            print(f"{path} is out of date; TC_GOLDEN_UPDATE=1 rewrites it", *changes[2:12], sep="\n  ")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""Runs `turncoat init` on a stand-in without its description, and then one test of the suite that init has written."""
from __future__ import annotations

import compileall
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import checks
import laws
import probe_rig
import rig
import space
from defects import SHAPES, Defect
from probe_laws import ACCUSING

QUESTION, FAILURE, INCONCLUSIVE, PASS, ERROR = "question", "failure", "inconclusive", "PASS", "ERROR"
OPTIONS = ("--seed", "1", "--jobs", "1", *rig.choose_world("virtual"))


class Result(NamedTuple):
    kind: str
    text: str = ""


def compile_stand_ins(directory: Path) -> None:
    """One init starts some fifty processes, which would each compile their modules."""
    shutil.copytree(rig.HERE, directory, dirs_exist_ok=True)
    compileall.compile_dir(directory, quiet=1)


def write_project(defect: Defect, directory: Path, stand_ins: Path) -> None:
    """The owner's cluster file, keys and facts."""
    script, switches, facts = SHAPES[defect.shape]
    cluster = directory / "cluster.lua"
    shutil.rmtree(directory, ignore_errors=True)
    if script == "simplex_replica.py":
        shutil.copytree(stand_ins / "simplex", directory)
        cluster.write_text(cluster.read_text().replace('switches = ""', f'switches = "{switches} {defect.name}"'))
    elif script == "signed.py":
        probe_rig.write_files(space.parse(f"{switches},missing={defect.name}", checks.SWITCHES), directory)
    else:
        case = space.parse(f"{switches},defect={defect.name}")
        rig.write_files(case, directory, {cluster.name: rig.arrange(case, script)})
    cluster.write_text(cluster.read_text().replace(str(rig.HERE), str(stand_ins)))
    (directory / "protocol.lua").write_text('return protocol "stand-in" {\n' + "".join(f"  {fact},\n" for fact in facts) + "}\n")


def call(turncoat: Path, directory: Path, name: str, *words: str) -> tuple[int, str]:
    """Returns the exit code and the output, which also stays in NAME.txt. Exits if this machine has no virtual time."""
    done = subprocess.run([str(turncoat), *words], cwd=directory, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, errors="replace", timeout=rig.HANG_S)
    (directory / f"{name}.txt").write_text(f"$ turncoat {' '.join(words)}\n{done.stdout}")
    if done.returncode == laws.SKIPPED:
        print(done.stdout)
        sys.exit(laws.SKIPPED)
    return done.returncode, done.stdout


def describe_exit(code: int, said: str) -> str:
    return f"exit code {code}: " + said.strip().rpartition("\n")[2]


def learn(turncoat: Path, directory: Path) -> Result:
    """Lets init write cluster/. The text of a PASS has the possible bugs that init has reported."""
    code, said = call(turncoat, directory, "init", "init", "cluster.lua", "--out", "cluster", "--world", "virtual")
    if "Traceback (most" in said:
        return Result(ERROR, "the stand-in has failed")
    if code == laws.PASS:
        return Result(PASS, "; ".join(re.findall(r"^  possible bug +(.*)", said, re.M)))
    if code == laws.INCONCLUSIVE and (question := re.search(r"^  question +(.*)", said, re.M)):
        return Result(QUESTION, question[1])
    if code == laws.VIOLATED and (contradiction := re.search(r"`\S+` does not fit.*|possible bug .*", said)):
        return Result(FAILURE, f"init: {contradiction[0]}")
    if code == laws.UNREACHABLE:
        return Result(FAILURE, "init: the cluster did not start, or did nothing")
    return Result(INCONCLUSIVE if code == laws.INCONCLUSIVE else ERROR, f"init: {describe_exit(code, said)}")


def run_gate(turncoat: Path, directory: Path, name: str, suite: str) -> Result:
    (directory / f"cluster/only-{name}.lua").write_text(suite)
    code, said = call(turncoat, directory, name, "gate", f"cluster/only-{name}.lua", "--out", f"out/{name}", *OPTIONS)
    if code not in (laws.PASS, laws.VIOLATED, laws.INCONCLUSIVE):
        return Result(ERROR, describe_exit(code, said))
    cases = json.loads((directory / f"out/{name}/gate-nightly/latest/result.json").read_text())["cases"]
    if all(case["verdict"] == "not tested" for case in cases):  # init has named it
        return Result(PASS, f"not tested: {cases[0].get('need')}")
    runs = [json.loads((directory / run["directory"] / "result.json").read_text()) for case in cases for run in case["results"]]
    if code == laws.VIOLATED:
        oracles = {oracle["name"] for run in runs for oracle in run["oracles"] if oracle["status"] == "violated"}
        return Result(FAILURE, ", ".join(sorted(oracles)))
    claims = {f"{claim['name']}: {claim['text']}" for run in runs for claim in run["claims"] if claim["outcome"] != "shown"}
    return Result(PASS if code == laws.PASS else INCONCLUSIVE, "; ".join(sorted(claims)))


def ask(turncoat: Path, directory: Path, question: str) -> Result:
    """A gate cannot ask a single question."""
    names = probe_rig.find_names(turncoat, [question], directory)
    if not names:
        return Result(PASS, "the probe does not ask this question")
    code, said = call(turncoat, directory, question, "probe", "--cluster", "cluster/cluster.lua", "--ask", names[0],
                      "--run-dir", f"out/{question}", *OPTIONS)
    if code not in (laws.PASS, laws.VIOLATED, laws.INCONCLUSIVE):
        return Result(ERROR, describe_exit(code, said))
    result = json.loads((directory / f"out/{question}/result.json").read_text())
    answer, detail, gap = (result["questions"][0].get(key, "") for key in ("answer", "detail", "gap"))
    if code == laws.VIOLATED:
        oracles = {finding["oracle"] for finding in result.get("findings", [])}
        return Result(FAILURE, answer if answer in ACCUSING else ", ".join(sorted(oracles)))
    is_excused = any(untested["name"] == gap for untested in result.get("untested", []))  # init names it in `untested`
    return Result(INCONCLUSIVE if answer == "inconclusive" and not is_excused else PASS, f"{answer} {detail}".strip())


def run_test(turncoat: Path, directory: Path, defect: Defect) -> Result:
    """Runs the defect's test as the nightly suite has it. That suite has all cases of the short one."""
    before, scenarios, after = re.split(r"(?s)(?<=scenarios = \{\n)(.*?\n)(?=  \},)", (directory / "cluster/nightly.lua").read_text())
    lines = re.findall(rf'^[-{{ ]*"{re.escape(defect.test)}".*\n', scenarios, re.M)
    entries = f'"{defect.test}",\n' if defect.test.endswith(".lua") else "".join(line for line in lines if line.split()[0] != "--")
    name = defect.question or Path(defect.test).stem
    if not entries:
        result = Result(PASS, "commented out: " + lines[0].rpartition("--")[2].strip() if lines else "in no suite")
    elif defect.question:
        result = ask(turncoat, directory, name)
    else:
        result = run_gate(turncoat, directory, name, before + entries + after)
    return result._replace(text=f"{name}: {result.text or 'passed'}")

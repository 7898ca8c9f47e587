"""tutorial.py DIRECTORY PAGE…: follows the pages in one shell, and compares what their commands print with what they show.

In a ```console block, a line that begins with "$ " is a command, and the lines below it are its whole output. Spacing, times, dates,
digests and the names of run directories may differ. A line "…" stands for any lines, and "…" within a line for any text in one line.
A command must exit with 0, unless its output on the page ends in a verdict that has another exit code.
A ```lua block whose first line is "-- NAME" is saved as turncoat/NAME.

DIRECTORY gets the output of each command. With TC_GOLDEN_UPDATE=1, output that differs is replaced on the page, in full.
"""
import os
import re
import shlex
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

VARIABLE_PARTS = {
    "RUN": r"\d{8}T\d{6}Z-[0-9a-f]+(-\d+)?",
    "DATE": r"\d{4}-\d\d-\d\d",
    "DIGEST": r"\b[0-9a-f]{4,}…[0-9a-f]*",
    "TIME": r"\b\d+(\.\d+)? (ns|µs|ms|s|min)\b",
}
VERDICTS = {"FAIL": 1, "INCONCLUSIVE": 3}


@dataclass
class Step:
    page: Path
    line: int  # of the command, from 1
    command: str
    shown: list[str] = field(default_factory=list)


def read_steps(page: Path) -> list[Step]:
    text = page.read_text()
    steps = []
    for block in re.finditer(r"^```(console|lua)\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        first = text.count("\n", 0, block.start(2)) + 1
        if block[1] == "console":
            for number, line in enumerate(block[2].splitlines(), first):
                if line.startswith("$ "):
                    steps.append(Step(page, number, line[2:]))
                else:
                    steps[-1].shown.append(line)
        elif name := re.match(r"-- (\S+)\n", block[2]):
            steps.append(Step(page, first, f"printf %s {shlex.quote(block[2])} >turncoat/{shlex.quote(name[1])}"))
    if not steps:
        sys.exit(f"FAILED: {page} has no commands")
    return steps


def normalise(lines: list[str]) -> list[str]:
    text = "\n".join(" ".join(line.split()) for line in lines if line.strip())
    for name, pattern in VARIABLE_PARTS.items():
        text = re.sub(pattern, name, text)
    return text.splitlines()


def unwrap(lines: list[str]) -> list[str]:
    """Joins the lines of each entry of a summary, since a text of varying length moves the line breaks."""
    return re.sub(r"\n {17}", " ", "\n".join(lines)).splitlines()


def is_match(shown: list[str], printed: list[str]) -> bool:
    pattern = ""
    for line in normalise(shown):
        pattern += r"(.*\n)*?" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + "\n"
    return re.fullmatch(pattern, "".join(line + "\n" for line in normalise(printed))) is not None


def is_shown(step: Step, printed: list[str]) -> bool:
    return is_match(step.shown, printed) or is_match(unwrap(step.shown), unwrap(printed))


def expected_exit(lines: list[str]) -> int:
    return max((VERDICTS.get(line.split(" ")[0], 0) for line in lines), default=0)


def run_steps(steps: list[Step], directory: Path) -> None:
    """Stops after an unexpected error: if `cd` failed, for example, later commands would change the wrong files."""
    script = "trap 'kill $(jobs -p) 2>/dev/null' EXIT\n"
    for number, step in enumerate(steps):
        stem = shlex.quote(str(directory / str(number)))
        script += f"{{ {step.command}\n}} >{stem}.out 2>&1\ncode=$?\necho $code >{stem}.exit\n"
        script += f"[ $code = 0 ] || grep -qE '^({'|'.join(VERDICTS)}) ' {stem}.out || exit\n"
    subprocess.run(["bash", "-c", script], stdin=subprocess.DEVNULL, check=False)


def replace_output(step: Step, printed: list[str]) -> None:
    lines = step.page.read_text().splitlines()
    lines[step.line:step.line + len(step.shown)] = printed
    step.page.write_text("\n".join(lines) + "\n")


def main() -> int:
    directory = Path(sys.argv[1]).absolute()
    directory.mkdir(exist_ok=True)
    for earlier in directory.glob("*.exit"):
        earlier.unlink()
    steps = [step for page in sys.argv[2:] for step in read_steps(Path(page))]
    run_steps(steps, directory)
    outdated = []
    for number, step in enumerate(steps):
        printed = (directory / f"{number}.out").read_text().splitlines()
        code = int((directory / f"{number}.exit").read_text())
        if code != expected_exit(step.shown) or not is_shown(step, printed):
            print(f"{step.page}:{step.line}: {step.command}", "--- the page shows:", *step.shown, sep="\n")
            print(f"--- it exited with {code}, and printed:", *printed, sep="\n")
            if code != expected_exit(printed):
                return 1
            outdated.append((step, printed))
    if os.environ.get("TC_GOLDEN_UPDATE") != "1":
        return 1 if outdated else 0
    for step, printed in reversed(outdated):
        replace_output(step, printed)
    return 0


if __name__ == "__main__":
    sys.exit(main())

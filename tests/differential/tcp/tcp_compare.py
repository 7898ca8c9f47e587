"""Makes the exchanges of tcp_exchanges.py directly and in a laboratory. Fails if the differences are not those that ../README.md lists.

usage: tcp_compare.py TURNCOAT DIRECTORY SERVER DIALLER HOST [OPTION…]

SERVER and DIALLER are the addresses of two replicas, or DIALLER is "load". The dialler dials HOST. The options are turncoat's.
"""
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
PAGE = HERE.parent / "README.md"
NODE = [sys.executable, "-S", str(HERE / "tcp_exchanges.py")]
BY_CHANCE = {"peer-port"}  # two ports may happen to be equal


def collect(logs: list[Path], processes: list["subprocess.Popen[bytes]"]) -> dict[str, str]:
    """Waits until both ends have finished, and ends the processes."""
    deadline, text = time.monotonic() + 500, ""
    while text.count("finished\n") < 2 and "Traceback" not in text and time.monotonic() < deadline:
        if any(process.poll() is not None for process in processes):
            break
        time.sleep(0.05)
        text = "".join(log.read_text() for log in logs if log.exists())
    for process in processes:
        process.send_signal(signal.SIGINT)
        process.wait()
    text = "".join(log.read_text() for log in logs if log.exists())
    if text.count("finished\n") < 2:
        print(text, "the exchanges did not finish", sep="\n")
        sys.exit(77 if processes[0].returncode == 77 else 1)
    return dict(re.findall(r"^saw (.*?): (.*)$", text, re.MULTILINE))


def run_directly(directory: Path, port: str, host: str) -> dict[str, str]:
    control = f"/dev/shm/tcp-direct-{os.getpid()}"
    logs, processes = [directory / "server.log", directory / "dialler.log"], []
    Path(f"{control}.ready").touch()
    for log, arguments in zip(logs, (["server", port, control], ["dialler", port, control, "::1" if ":" in host else "127.0.0.1"])):
        with log.open("w") as file:
            processes.append(subprocess.Popen(NODE + arguments, stdout=file, stderr=subprocess.STDOUT, preexec_fn=allow_interrupt))
    try:
        return collect(logs, processes)
    finally:
        Path(control).unlink(missing_ok=True)
        Path(f"{control}.ready").unlink()


def allow_interrupt() -> None:
    """A shell starts its background jobs with SIGINT ignored."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)


def run_in_laboratory(turncoat: str, directory: Path, server: str, dialler: str, host: str, options: list[str]) -> dict[str, str]:
    control, node, port = "/dev/shm/tcp-laboratory", " ".join(NODE), server.rpartition(":")[2]
    dial, ready = f"exec {node} dialler {port} {control} {host}", f"touch {control}.ready"
    if dialler == "load":
        second, load = 'address = "10.9.9.9:1", start = "echo up; exec sleep 999", ready = "up"', f"{ready}; {dial}"
    else:
        second, load = f'address = "{dialler}", start = "{dial} {dialler.rpartition(":")[2]}"', ready
    (directory / "cluster").mkdir()
    (directory / "cluster/cluster.lua").write_text(f"""return cluster {{ protocol = "tcp", load = {{ start = "{load}" }},
      replicas = {{ {{ id = 0, address = "{server}", start = "exec {node} server {port} {control}" }}, {{ id = 1, {second} }} }} }}""")
    process = subprocess.Popen([turncoat, "run", "correct", "--attack", "none", "--cluster", "cluster/cluster.lua", "--during", "600s",
                                "--no-capture", "--run-dir", "run", *options], cwd=directory, preexec_fn=allow_interrupt)
    return collect([directory / f"run/logs/node-{name}.log" for name in ("0", "1", "c0")], [process])


def main(turncoat: str, directory: str, server: str, dialler: str, host: str, *options: str) -> int:
    section = PAGE.read_text().partition("\n## TCP and UDP\n")[2].partition("\n## ")[0]
    listed = set(re.findall(r"^\|.*\| `([a-z-]+)` \|$", section, re.MULTILINE))
    direct = run_directly(Path(directory), server.rpartition(":")[2], host)
    through = run_in_laboratory(turncoat, Path(directory), server, dialler, host, list(options))
    problems = [f"{key}: no answer directly: {saw}" for key, saw in direct.items() if "timeout" in saw or "False" in saw]
    differing = [key for key in direct if through.get(key) != direct[key]]
    problems += [f"{key}: directly {direct[key]}; in the laboratory {through.get(key)}"
                 for key in differing if key.split()[0] not in listed]
    problems += [f"{name}: {PAGE} lists a difference, but there is none"
                 for name in listed - BY_CHANCE - {key.split()[0] for key in differing}]
    print(*problems, f"{len(direct)} observations, {len(differing)} differ, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

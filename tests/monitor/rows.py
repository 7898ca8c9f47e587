"""rows.py TURNCOAT ROW: the rows of tests/steps/monitor. Files go to the present directory."""
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")
Event = dict[str, Any]
TURNCOAT = sys.argv[1]
SOURCE = Path(__file__).resolve().parents[2]
ALERTS = SOURCE / "proxy/run/monitor/alerts.yml"
TEACHING = SOURCE / "tests/targets/teaching-pbft"
HANG_S = 150  # ends a hang; no limit of speed
SIMULATED = ["--world", "sim", "--seed", "1", "--no-report"]
numbers = itertools.count()
cleanup = contextlib.ExitStack()
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def wait_for(what: str, condition: Callable[[], T | None], pause_s: float = 0.1) -> T:
    """Polls, since other processes make the condition true."""
    deadline = time.monotonic() + HANG_S
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(pause_s)
    return result


def start(command: list[str], log: Path) -> "subprocess.Popen[bytes]":
    with log.open("wb") as file:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    return process


def fetch(url: str, data: bytes | None = None) -> str:
    with opener.open(url, data, timeout=HANG_S) as response:
        return str(response.read().decode())


def write_scenario(view_timeout: float = 0.5, latency: float = 0.02, protocol: str = "pbft") -> str:
    """Slow links keep the cluster's pace, and the processor's work, low."""
    path = Path(f"scenario-{next(numbers)}.lua")
    path.write_text(f"""return scenario "slow" {{ summary = "-", protocol = "{protocol}", phases = {{ before = 3, during = 8, after = 6 }},
      cluster = reference {{ n = 4, clients = 2, view_timeout = {view_timeout}, links = {{ latency = {latency} }} }} }}""")
    return str(path)


def write_mended() -> list[str]:
    """Returns the options for the teaching PBFT without its mistake."""
    shutil.copy(TEACHING / "pbft.py", "mended.py")
    subprocess.run(["patch", "--quiet", "mended.py", str(TEACHING / "mended.patch")], check=True)
    return ["--cluster", str(TEACHING / "cluster.lua"), "--program", "./mended.py"]


class Turncoat:
    """One call of turncoat. Unless the options say otherwise, it serves on a free port and appends its events to a file."""

    def __init__(self, *options: str, is_monitored: bool = True) -> None:
        self.out = Path(f"out-{next(numbers)}")
        self.log, self.lines = self.out.with_suffix(".log"), self.out.with_suffix(".jsonl")
        self.lines.touch()
        defaults = {"--out": str(self.out), "--metrics": "0", "--on-finding": f"cat >>{self.lines}"}
        added = [word for pair in list(defaults.items())[:3 if is_monitored else 1] if pair[0] not in options for word in pair]
        self.process = start([TURNCOAT, *options, *added], self.log)
        cleanup.callback(lambda: print(f"--- {' '.join(options)}\n{self.said()[-1500:]}"))

    def said(self) -> str:
        return self.log.read_text(errors="replace")

    def url(self) -> str:
        return wait_for("the address", lambda: re.search(r"^metrics +(\S+)\n", self.said(), re.M))[1]

    def scrape(self) -> dict[str, float]:
        lines = (line.rpartition(" ") for line in fetch(self.url()).splitlines() if line[0] != "#")
        return {name.removeprefix("turncoat_"): float(value) for name, _, value in lines}

    def wait_for_metric(self, name: str, least: float) -> dict[str, float]:
        return wait_for(f"{name} >= {least}", lambda: values if (values := self.scrape()).get(name, -1) >= least else None)

    def events(self) -> list[Event]:
        return [json.loads(line) for line in self.lines.read_text().split("\n")[:-1]]

    def changes(self, event: str) -> list[Event]:
        return [e for e in self.events() if e["event"] == event]

    def wait_for_event(self, event: str, state: str) -> Event:
        return wait_for(f"{event} {state}", lambda: [e for e in self.changes(event) if e["state"] == state])[0]

    def end(self, *codes: int, interrupt: bool = False) -> "Turncoat":
        if interrupt:
            self.process.send_signal(signal.SIGINT)
        assert self.process.wait(10 * HANG_S) in codes, f"exit code {self.process.returncode}, expected {codes}"
        return self

    def read(self, name: str) -> str:
        return next(self.out.glob(f"*/latest/{name}")).read_text()


def is_running(pid: str) -> bool:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    return False


def read_help(*words: str) -> str:
    return subprocess.run([TURNCOAT, "help", *words], check=True, capture_output=True, text=True).stdout


# ---- the rows ----

def rules() -> None:
    subprocess.run(["promtool", "check", "rules", str(ALERTS)], check=True)
    subprocess.run(["promtool", "test", "rules", str(SOURCE / "tests/monitor/alerts_test.yml")], check=True)
    text, tested, table = ALERTS.read_text(), (SOURCE / "tests/monitor/alerts_test.yml").read_text(), read_help("metrics")
    for name in re.findall(r"alert: (\w+)", text):
        assert f'alertname="{name}"' in tested, f"no test fires {name}"
    for series in re.findall(r"turncoat_\w+", text + (SOURCE / "reference/manual/measure.md").read_text()):
        assert re.search(rf"--metrics: +{series.removesuffix('_bucket')}\b", table), f"{series} is not served"
    for word in re.findall(r"help: turncoat help (\w+)", text):
        assert word == "alerts" or "What to do" in " ".join(read_help(word).split()), f"help {word} gives no advice"
    assert "timer_growth" in read_help("thresholds") and "turncoat_forks_total" not in read_help("thresholds")
    assert "quorum" in read_help("turncoat_quorum_time_seconds")


def events() -> None:
    scenario = write_scenario()
    for protocol in "pbft", "hotstuff", "chained-hotstuff", "tendermint":
        assert not Turncoat("run", write_scenario(protocol=protocol), *SIMULATED).end(0).events(), protocol

    run = Turncoat("run", scenario, "--attack", "equivocate-half", "--bug", "prepare-digest-ignored", *SIMULATED).end(1)
    findings = run.changes("finding")
    assert {("equivocation", "caught"), ("justification", "violated")} <= {(e["oracle"], e["status"]) for e in findings}
    proof = next(e for e in findings if e["oracle"] == "equivocation")
    assert proof["suspects"] == [0] and len({item["frame"] for item in proof["evidence"]}) == 2
    assert proof["evidence"] in [json.loads(path.read_text())["evidence"] for path in Path(proof["run"], "evidence").iterdir()]
    plain = Turncoat("run", scenario, "--attack", "equivocate-half", "--bug", "prepare-digest-ignored", *SIMULATED, is_monitored=False)
    assert plain.end(1).read("decisions.jsonl") == run.read("decisions.jsonl")

    phases = ["--before", "3s", "--during", "8s", "--after", "12s"]
    run = Turncoat("run", scenario, "--attack", "partition-and-heal", "--arg", "cut=7.5", *phases, *SIMULATED).end(0)
    for event in "stall", "partition":
        began, ended = run.changes(event)
        assert (began["state"], ended["state"]) == ("began", "ended") and 5e9 <= began["time_ns"] < 10.5e9 < ended["time_ns"]
    assert sorted(map(len, run.changes("partition")[0]["groups"])) == [2, 2]

    run = Turncoat("run", write_scenario(2), "--attack", "slow-leader", "--arg", "start=0.6", "--arg", "most=0.6", *phases, *SIMULATED)
    began, ended = run.end(0).changes("slowdown")
    assert began["present_ns"] > 0.6e9 > 3 * began["usual_ns"] and 6e9 <= began["time_ns"] < 11e9 < ended["time_ns"]
    assert not run.changes("stall") and not run.changes("partition")

    # Only the first second is fast, as when a chain waits before each block but the first.
    phases = ["--before", "1s", "--during", "12s", "--after", "0s", "--max-wait", "0s"]
    run = Turncoat("run", write_scenario(2), "--attack", "slow-leader", "--arg", "start=0.6", "--arg", "most=0.6", *phases, *SIMULATED)
    assert not run.end(0, 3).changes("slowdown")


def run_command(command: str) -> Turncoat:
    """A simulated run with one finding."""
    Path("once.lua").write_text("""return attack "once" { summary = "-", kinds = { "vote" },
      on_message = function(c) c:check("check", "broken", "$(touch executed) \\" \\n \\255"); c:finish(); return delay(0.01) end }""")
    return Turncoat("run", write_scenario(), "--attack", "once.lua", "--after", "1s", "--on-finding", command, *SIMULATED)


def commands() -> None:
    run_command("cat >event.json").end(1)
    assert "$(touch executed)" in json.loads(Path("event.json").read_text())["text"] and not Path("executed").exists()
    assert "--on-finding" not in run_command("true").end(1).said()
    assert re.search("exit code 3\n.*0 done, 1 failed", run_command("exit 3").end(1).said(), re.S)
    missing = 'said=$(no-such-program 2>&1); code=$?; echo "$said" >&2; exit $code'  # in one write, which no line of the run can split
    assert re.search("not found\n.*exit code 127", run_command(missing).end(1).said(), re.S)
    assert "ended by a signal" in run_command("kill -9 $$").end(1).said()
    said = run_command("head -c 3000000 /dev/zero | tr '\\0' x").end(1).said()
    assert "wrote more than 8192 bytes" in said and len(said) < 20000
    run_command("setsid sleep 1000 & echo $! >left").end(1)
    assert not is_running(Path("left").read_text().strip())

    run = run_command("echo $PPID $$ >pids.new; mv pids.new pids; exec sleep 1000")
    wait_for("the command", Path("pids").exists)
    run.process.kill()
    wait_for("the end of agent and command", lambda: not any(map(is_running, Path("pids").read_text().split())))

    # A flood of findings: the first 64 of an oracle are passed on, and the rest is counted.
    run = Turncoat("run", "three-generals", "--before", "0.05s", "--during", "0.3s", "--after", "0s", *SIMULATED).end(0)
    forks = [e for e in run.changes("finding") if e["oracle"] == "agreement"]
    assert len(forks) == 64 and re.search(r"[1-9]\d* skipped", run.said()), len(forks)

    cluster = str(SOURCE / "lua/clusters/example.lua")
    assert "expects a shell command" in Turncoat("run", "correct", "--on-finding", " ").end(64).said()
    assert "--on-finding expects --observe" in Turncoat("proxy", "--cluster", cluster, "--observe", "messages").end(64).said()
    assert "--metrics expects --observe" in Turncoat("proxy", "--cluster", cluster, "--observe", "none").end(64).said()


def serve() -> None:
    for address in "", "x", "65536", "-1", "1.2.3:80", "[::1]", "9" * 400:
        assert "--metrics expects" in Turncoat("run", "correct", f"--metrics={address}", is_monitored=False).end(64).said(), address

    # The replicas are in a laboratory. The command hangs from the first finding on.
    run = Turncoat("run", "equivocate-half", "--cluster", str(TEACHING / "cluster.lua"), "--before", "1s", "--during", "300s",
                   "--no-report", "--on-finding", "[ -e released ] || { touch called; until [ -e released ]; do sleep 0.2; done; }")
    host, port = urllib.parse.urlsplit(run.url()).netloc.split(":")
    assert host == "127.0.0.1"
    assert f"127.0.0.1:{port}: the port is taken" in Turncoat("run", "correct", "--metrics", port).end(64).said()
    for request in [b"", b"GET /metr", b"GET /metrics HTTP/1.1\r\n\r\n" * 100, b"\0\xff" * 5000] * 25:
        cleanup.enter_context(socket.create_connection((host, int(port)))).sendall(request)
    wait_for("the command", Path("called").exists)
    run.wait_for_metric("decisions_total", run.scrape().get("decisions_total", 0) + 5)
    values = run.wait_for_metric("forks_total", 1)
    Path("released").touch()
    assert [values[f'conflicting_votes_total{{replica="{i}"}}'] > 0 for i in range(4)] == [True, False, False, False]
    assert values['findings_total{oracle="agreement",property="safety"}'] == values["forks_total"]
    assert values["decision_latency_seconds_count"] == values['decision_latency_seconds_bucket{le="+Inf"}'] > 0
    # This program reports no clients, timers or refused signatures.
    assert not [name for name in values if name.startswith(("client_", "throughput", "timer_growth", "bad_signatures"))]
    subprocess.run(["promtool", "check", "metrics"], input=fetch(run.url()), text=True, check=True)
    for url, data, status in (run.url() + "/..", None, 404), (run.url(), b"x", 405):
        try:
            fetch(url, data)
            raise AssertionError(f"expected {status}")
        except urllib.error.HTTPError as error:
            assert error.code == status
    run.end(1, 130, interrupt=True)


def measure_memory(seconds: int, attack: str, *options: str) -> int:
    """The peak of a monitored simulated run's resident memory, in kB. A small process starts it, since the peak is inherited."""
    script = "import os, sys; r = os.wait4(os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ), 0); print(r[1], r[2].ru_maxrss)"
    said = subprocess.run([sys.executable, "-S", "-c", script, TURNCOAT, "run", write_scenario(2, 0.03), "--attack", attack, *options,
                           "--during", f"{seconds}s", "--after", "60s", "--metrics", "0", "--on-finding", "true", "--run-dir", "long",
                           *SIMULATED], check=True, stdout=subprocess.PIPE, text=True).stdout
    status, peak = map(int, said.split()[-2:])
    assert status == 0, said
    sizes = [path.stat().st_size for path in Path("long").rglob("*")]
    print(f"{attack}, {seconds} s: {peak // 1024} MB of memory, {sum(sizes) >> 20} MB of files")
    assert max(sizes) <= 2**30
    shutil.rmtree("long")
    return peak


def memory() -> None:
    """The oracles' tables take some 200,000 decisions to fill. Without that many: time costs no memory, and neither do faults."""
    cut = ["partition-and-heal", "--arg", "cut=86400"]
    assert measure_memory(43200, *cut) - measure_memory(10800, *cut) < 2048
    assert measure_memory(600, "reorder-and-duplicate") - measure_memory(600, "none") < 8192


def day() -> None:
    for attack in "none", "reorder-and-duplicate", "equivocate-half":
        assert measure_memory(86400, attack) < 1.05 * measure_memory(28800, attack)


def hang() -> None:
    said = run_command("trap '' TERM; sleep 1000 & echo $$ $! >pids; wait").end(1).said()
    assert "did not end within 10 s" in said and "1 killed" in said
    assert not any(map(is_running, Path("pids").read_text().split()))


def virtual() -> None:
    options = ["run", "equivocate-half", "--cluster", str(TEACHING / "cluster.lua"), "--world", "virtual", "--seed", "1", "--date",
               "2030-01-01", "--during", "8s", "--no-report"]
    plain = Turncoat(*options, is_monitored=False).end(1, 77)
    if plain.process.returncode == 77:
        Path(os.environ["TC_ROW_DIR"], "skipped").write_text(plain.said())
        sys.exit(77)
    run = Turncoat(*options)
    run.wait_for_metric("decisions_total", 1)
    assert "agreement" in [e["oracle"] for e in run.end(1).changes("finding")]
    one, other = (json.loads(each.read("decisions.jsonl").splitlines()[-1]) for each in (plain, run))
    assert (one["hash"], one["virtual"]["wire"]) == (other["hash"], other["virtual"]["wire"])


@contextlib.contextmanager
def paused(pids: list[int]) -> Iterator[None]:
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    yield
    for pid in pids:
        os.kill(pid, signal.SIGCONT)


def write_patient() -> None:
    """Writes the mended program without its view timer. That timer does not grow, so after a stall on a busy machine the backlog
    can make each new view fail."""
    write_mended()
    program, timer = Path("mended.py"), "elif waited > TIMEOUT:"
    assert timer in program.read_text()
    program.write_text(program.read_text().replace(timer, "elif False:"))


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def check_stall(run: Turncoat, pids: list[int]) -> None:
    run.wait_for_metric("decisions_total", 10)
    assert not run.events()
    with paused(pids):
        run.wait_for_event("stall", "began")
        assert run.wait_for_metric("stall", 1)["waiting_seconds"] > 2
    run.wait_for_event("stall", "ended")
    run.end(0, 1, 3, interrupt=True)


def find_descendants(root: int, pattern: str) -> list[int]:
    table = subprocess.run(["ps", "-ewwo", "pid=,ppid=,args="], check=True, capture_output=True, text=True).stdout
    rows = [line.split(None, 2) for line in table.splitlines()]
    tree = [root]
    for parent in tree:
        tree += [int(row[0]) for row in rows if int(row[1]) == parent]
    return [int(row[0]) for row in rows if int(row[0]) in tree and re.search(pattern, row[2])]


def proxy() -> None:
    write_patient()
    Path("cluster.lua").write_text((TEACHING / "cluster.lua").read_text().replace("./pbft.py", "./mended.py"))
    run = Turncoat("proxy", "--cluster", "cluster.lua")
    run.wait_for_metric("decisions_total", 1)
    check_stall(run, find_descendants(run.process.pid, "mended.py node [23]$"))


def reverted() -> None:
    """After its third decision one replica repeats its first, which is harmless, and replaces its second."""
    write_mended()
    program, line = Path("mended.py"), "        self.log.append(request)\n"
    program.write_text(program.read_text().replace(line, line + """        if self.me == 1 and len(self.log) == 4:
            print(f"Committed value: 1 {json.dumps(self.log[0])}\\nCommitted value: 2 another", flush=True)\n"""))
    Path("cluster.lua").write_text((TEACHING / "cluster.lua").read_text().replace("./pbft.py", "./mended.py"))
    run = Turncoat("proxy", "--cluster", "cluster.lua")
    run.wait_for_metric("reverted_decisions_total", 1)
    assert run.wait_for_metric("decisions_total", 10)["reverted_decisions_total"] == 1
    assert run.end(1, interrupt=True).changes("finding")


def watch() -> None:
    """A cluster that knows nothing of turncoat."""
    Path("cluster.lua").write_text("""return cluster { protocol = "teaching-pbft", n = 4,
      address = function(id) return "127.0.0.1:" .. 1111 + id end }""")
    write_patient()
    run = Turncoat("watch", "--interface", "lo", "--cluster", "cluster.lua")
    wait_for("the capture", lambda: "watching" in run.said())
    nodes = [start(["./mended.py", "node", str(i)], Path(f"node-{i}.log")) for i in range(4)]
    wait_for("the nodes", lambda: all(is_listening(1111 + i) for i in range(4)))  # none may miss the first request
    start(["./mended.py", "client"], Path("client.log"))
    assert "forks_total" not in run.wait_for_metric("decisions_total", 1)  # no log is read
    check_stall(run, [node.pid for node in nodes[2:]])


def prometheus() -> None:
    endless = ["--before", "4s", "--during", "600s", "--no-capture", "--no-report"]
    scenario, patient = write_scenario(latency=0.04), write_scenario(2, 0.04)
    jobs: dict[str, tuple[list[str], set[str]]] = {
        "calm": ([patient], set()),
        "calm-rotating": ([write_scenario(2, 0.04, "chained-hotstuff")], set()),
        "calm-teaching": (["correct", *write_mended()], set()),
        "fork": (["equivocate-half", "--cluster", str(TEACHING / "cluster.lua")], {"Equivocation", "Fork", "SafetyFinding"}),
        "partition": ([scenario, "--attack", "partition-and-heal", "--arg", "cut=600"], {"Stall", "Partition"}),
        "slow-leader": ([patient, "--attack", "slow-leader", "--arg", "start=0.8", "--arg", "most=0.8"], {"Slowdown"}),
        "silent-leader": ([scenario, "--attack", "silent-leader"], {"LowParticipation", "Suspect"}),
        "corrupt": ([scenario, "--attack", "corrupt-bytes"], {"BadSignatures"}),
    }
    runs = {job: Turncoat("run", *options, *endless) for job, (options, _) in jobs.items()}
    Path("prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(ALERTS)],
        "scrape_configs": [{"job_name": job, "static_configs": [{"targets": [urllib.parse.urlsplit(run.url()).netloc]}]}
                           for job, run in runs.items()]}))
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    start(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"], Path("server.log"))
    wait_for("Prometheus", lambda: "Server is ready" in Path("server.log").read_text())

    def query(expression: str) -> list[dict[str, str]]:
        answer = json.loads(fetch(f"http://{address}/api/v1/query?" + urllib.parse.urlencode({"query": expression})))
        return [sample["metric"] for sample in answer["data"]["result"]]

    def list_fired(job: str) -> set[str]:
        return {m["alertname"].removeprefix("Turncoat") for m in query(f'count_over_time(ALERTS{{job="{job}",alertstate="firing"}}[1h])')}

    for job, (_, wanted) in jobs.items():
        wait_for(f"{wanted} of {job}", lambda: wanted <= list_fired(job), 0.5)
    for job, (_, wanted) in jobs.items():
        wait_for(f"decisions of {job}", lambda: wanted or query(f'increase(turncoat_decisions_total{{job="{job}"}}[1m]) > 20'), 0.5)
        assert wanted or not list_fired(job), f"{job}: {list_fired(job)}"
        cleanup.callback(print, job, sorted(list_fired(job)))
    for job in "calm", "fork":
        subprocess.run(["promtool", "check", "metrics"], input=fetch(runs[job].url()), text=True, check=True)
    for run in runs.values():
        run.end(1, 130, interrupt=True)


if __name__ == "__main__":
    with cleanup:
        globals()[sys.argv[2]]()

#!/usr/bin/env python3
"""compare.py COMPOSE_SERVICES DOCKER_COMPOSE PROJECT...

Compares what turncoat reads from each project with `docker compose config`, in the keys that turncoat uses. A project is
a Compose file, or several with commas between them. Exit code 1: a project differs.
"""
import collections
import json
import os
import re
import subprocess
import sys
from typing import Any

Table = dict[str, Any]
ENVIRONMENT = {"PATH": os.environ["PATH"], "HOME": "/nonexistent", "FROM_SHELL": "of the shell"}
SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}


def drop_empty(value: Any) -> Any:
    if isinstance(value, list):
        return [drop_empty(entry) for entry in value]
    if isinstance(value, dict):
        entries = {key: drop_empty(entry) for key, entry in value.items()}
        return {key: entry for key, entry in entries.items() if entry not in (None, False, [], {})}
    return value


def convert_volume(project: Table, volume: Table) -> Table:
    mount = {"target": os.path.join("/", volume["target"]), "read_only": volume.get("read_only")}
    mount["memory"] = volume["type"] == "tmpfs"
    if volume["type"] == "bind":
        mount["source"] = os.path.normpath(volume["source"])
    elif volume["type"] == "volume" and volume.get("source"):
        definition = project["volumes"][volume["source"]]
        if "bind" in definition.get("driver_opts", {}).get("o", ""):
            mount["source"] = definition["driver_opts"]["device"]
        else:
            mount["memory"] = definition.get("driver_opts", {}).get("type") == "tmpfs"
            mount["volume"] = definition.get("name", volume["source"]).removeprefix(project["name"] + "_")
    return mount


def convert_mounts(project: Table, service: Table) -> list[Table]:
    mounts = [convert_volume(project, volume) for volume in service.get("volumes", [])]
    mounts += [{"target": entry.split(":")[0], "memory": True} for entry in service.get("tmpfs", [])]
    for section, folder in ("secrets", "/run/secrets"), ("configs", "/"):
        for grant in service.get(section, []):
            definition = project[section][grant["source"]]
            mounts.append({"target": os.path.join(folder, grant.get("target", grant["source"])), "read_only": True,
                           "source": definition.get("file"),
                           "content": definition.get("content", ENVIRONMENT.get(definition.get("environment")))})
    return mounts


def convert_health(check: Table) -> Table:
    test = check.get("test", ["NONE"])
    if check.get("disable") or test[0] == "NONE":
        return {}
    interval = sum(float(number) * SECONDS[unit] for number, unit in re.findall(r"([\d.]+)([a-z]+)", check.get("interval", "")))
    return {"command": test[1:] if test[0] == "CMD" else test[1], "interval": interval}


def convert_theirs(project: Table, service: Table) -> Table:
    networks = [network or {} for network in service.get("networks", {}).values()]
    names = [service["container_name"]] if "container_name" in service else []
    ranges = [entry.split("/")[0].split("-") for entry in service.get("expose", [])]
    return {
        **{key: service.get(key) for key in ("image", "entrypoint", "environment", "user", "hostname")},
        "build": {key: service.get("build", {}).get(key) for key in ("context", "dockerfile", "target", "args", "additional_contexts")},
        "start": service.get("command"),
        "workdir": service.get("working_dir"),
        "mounts": convert_mounts(project, service),
        "healthy": convert_health(service.get("healthcheck", {})),
        "scale": service.get("scale", service.get("deploy", {}).get("replicas", 1)),
        "aliases": set(names + [alias for network in networks for alias in network.get("aliases", [])]),
        "addresses": [network[key] for network in networks for key in ("ipv4_address", "ipv6_address") if key in network],
        "ports": {port["target"] for port in service.get("ports", [])},
        "expose": {port for ends in ranges for port in range(int(ends[0]), int(ends[-1]) + 1)},
        "depends_on": {name: entry["condition"] for name, entry in service.get("depends_on", {}).items() if name in project["services"]},
    }


def convert_ours(service: Table) -> Table:
    return {
        **service["process"],
        "origin": None,
        **{key: service.get(key) for key in ("hostname", "scale", "addresses")},
        **{key: set(service[key]) for key in ("aliases", "ports", "expose")},
        "depends_on": {name: entry["condition"] for name, entry in service["depends_on"].items()},
    }


def list_differences(path: str, ours: Any, theirs: Any) -> list[str]:
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return [line for key in sorted({*ours, *theirs}) for line in list_differences(f"{path}.{key}", ours.get(key), theirs.get(key))]
    return [] if ours == theirs else [f"{path}: turncoat {ours!r}, Compose {theirs!r}"]


def compare(reader: str, compose: str, files: list[str]) -> tuple[str, list[str]]:
    commands = [reader, *files], [compose, *(f"--file={file}" for file in files), "config", "--format", "json"]
    ours, theirs = (subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, timeout=120) for command in commands)
    if ours.returncode == 1 and theirs.returncode != 0:
        return "refused by both", []
    if ours.returncode != 0:
        return "refused by turncoat alone", ours.stderr.splitlines()[:1] or ["no message"]
    if theirs.returncode != 0:
        return "refused by Compose alone", theirs.stderr.splitlines()[-1:] or ["no message"]
    project = json.loads(theirs.stdout.replace("$$", "$"))
    lines = list_differences("services",
                             drop_empty({name: convert_ours(service) for name, service in json.loads(ours.stdout).items()}),
                             drop_empty({name: convert_theirs(project, service) for name, service in project["services"].items()}))
    return "different" if lines else "equal", lines


def main() -> int:
    counts: collections.Counter[str] = collections.Counter()
    for project in sys.argv[3:]:
        outcome, lines = compare(sys.argv[1], sys.argv[2], [os.path.realpath(file) for file in project.split(",")])
        counts[outcome] += 1
        if lines:
            print(f"{project}: {outcome}", *lines, sep="\n  ")
    print(", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items())))
    return 0 if set(counts) <= {"equal", "refused by both"} else 1


if __name__ == "__main__":
    sys.exit(main())

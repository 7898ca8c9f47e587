"""layouts.py OUTSIDE: writes OCI layouts that buildah would not make. Links in them aim at the folder OUTSIDE."""
import gzip
import hashlib
import io
import json
import platform
import sys
import tarfile
from pathlib import Path
from typing import Any

OUTSIDE = sys.argv[1]
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())


def layer(*entries: str) -> bytes:
    """An entry is "folder/", "link -> target", "hard-link => target", or a file that holds its own path."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for entry in entries:
            name, *link = entry.split()
            info = tarfile.TarInfo(name)
            info.mode = 0o4555
            if link:
                info.type = tarfile.SYMTYPE if link[0] == "->" else tarfile.LNKTYPE
                info.linkname = link[1]
            elif name.endswith("/"):
                info.type = tarfile.DIRTYPE
            else:
                info.size = len(name.encode())
            tar.addfile(info, io.BytesIO(name.encode()))
    return out.getvalue()


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def blob(name: str, value: Any) -> dict[str, Any]:
    data = value if isinstance(value, bytes) else json.dumps(value).encode()
    path = Path(name, "blobs", *digest(data).split(":"))
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)
    return {"digest": digest(data), "size": len(data)}


def manifest(name: str, *layers: bytes, **members: Any) -> dict[str, Any]:
    config = {"os": "linux", "architecture": ARCHITECTURE, "config": {"Entrypoint": ["entry"], "Cmd": ["command"]},
              "rootfs": {"diff_ids": [digest(one) for one in layers]}, **members}
    return blob(name, {"config": blob(name, config), "layers": [blob(name, gzip.compress(one)) for one in layers]})


def index(name: str, *manifests: dict[str, Any]) -> None:
    Path(name, "index.json").write_text(json.dumps({"manifests": manifests}))


def image(name: str, *layers: bytes, **members: Any) -> None:
    index(name, manifest(name, *layers, **members))


image("layers",
      layer("./", "gone/deep/file", "opaque/old", "opaque/sub/old", "was-folder/file", "was-file", "real/é", "link -> /real",
            "was-link -> real", "again"),
      layer(".wh.gone", "opaque/sub/new", "opaque/.wh..wh..opq", "was-folder", "was-file/", "link/through", "was-link/",
            "was-link/.wh..wh..opq", "hard => real/é", "again", ".wh.again"))
image("links",
      layer(f"a -> {OUTSIDE}", f"b -> {'../' * 30}{OUTSIDE}", f"c -> {OUTSIDE}/kept", f"d -> {OUTSIDE}"),
      layer("a/.wh.kept", "b/.wh..wh..opq", "a/new", "b/new", "c", "d/", f"{OUTSIDE}/kept"))
image("parent", layer(f"{'../' * 30}{OUTSIDE}/new"))
image("hard", layer(f"a -> {OUTSIDE}", "b => a/kept"))
LONG = "/".join(["d" * 200] * 4)
image("deep", layer("0/", *(entry for i in range(8) for entry in (f"{i}/{LONG}/", f"{i + 1} -> {i}/{LONG}"))))
image("whiteout", layer(".wh..."))
image("changed", layer("a"), rootfs={"diff_ids": [digest(layer("b"))]})
image("cut", layer("file")[:514])
image("foreign", layer("a"), architecture="vax")
image("stranger", layer("a"), config={"User": "stranger"})
image("idle", layer("a"), config={})
huge = tarfile.TarInfo("huge")
huge.size = 1 << 40
image("huge", huge.tobuf())
index("platforms", blob("platforms", {"manifests": [
    {**manifest("platforms", architecture=one), "platform": {"os": "linux", "architecture": one}} for one in ("vax", ARCHITECTURE)]}))
index("tags", *({**manifest("tags", config={"Cmd": [tag]}), "annotations": {"org.opencontainers.image.ref.name": tag}}
                for tag in ("one", "two")))

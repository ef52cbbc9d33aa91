"""Packages a function: "describe" answers the external data source, and "build MANIFEST TIME" writes the zip."""

import hashlib
import json
import os
import pathlib
import sys
import time
import zipfile


def describe():
    source = pathlib.Path(json.load(sys.stdin)["source_dir"])
    files = sorted(source.glob("*.py"))
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()
    archive = f"builds/{digest}.zip"
    # The zip carries the time of the plan that built it, so the trigger is stable only while the zip exists.
    timestamp = os.stat(archive).st_mtime_ns if os.path.exists(archive) else time.time_ns()
    manifest = {"archive": archive, "files": [str(file) for file in files]}
    result = {
        "filename": archive,
        "timestamp": str(timestamp),
        "manifest": json.dumps(manifest),
        "manifest_file": f"builds/{digest}.json",
    }
    json.dump(result, sys.stdout)


def build(manifest_file, timestamp):
    manifest = json.loads(pathlib.Path(manifest_file).read_text())
    with zipfile.ZipFile(manifest["archive"], "w") as archive:
        for file in map(pathlib.Path, manifest["files"]):
            archive.writestr(zipfile.ZipInfo(file.name), file.read_bytes())
    os.utime(manifest["archive"], ns=(int(timestamp), int(timestamp)))


{"describe": describe, "build": build}[sys.argv[1]](*sys.argv[2:])

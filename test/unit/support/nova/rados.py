"""Ceph's blocklist: FOLDER/blocked has a file for each address. The monitors don't answer while FOLDER/no-quorum is there."""

import json
import os
import pathlib

FOLDER = pathlib.Path(os.environ["FOLDER"])


class Rados:
    def __init__(self, **_):
        pass

    def __enter__(self):
        if (FOLDER / "no-quorum").exists():
            raise TimeoutError("error connecting to the cluster")
        return self

    def __exit__(self, *_):
        pass

    def mon_command(self, text, _):
        command = json.loads(text)
        if command["prefix"] == "osd blocklist ls":
            entries = ["192.0.2.5:0/3710147553", *(f"{each.name}:0/0" for each in (FOLDER / "blocked").iterdir())]
            return 0, "".join(f"{each} 2037-01-07T08:00:00.000000+0000\n" for each in entries).encode(), ""
        entry = FOLDER / "blocked" / command["addr"].removesuffix(":0/0")
        if command["blocklistop"] == "add":
            entry.touch()
        else:
            entry.unlink()
        return 0, b"", ""

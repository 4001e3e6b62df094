"""Change a module whenever a program imports it. An import by the patch itself would come before eventlet's patches, and break them."""

from __future__ import annotations

import os
import sys
from importlib.machinery import PathFinder

# Without an import of typing, which would slow down each program that a daemon runs.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from importlib.machinery import ModuleSpec
    from typing import Any

    Patch = Callable[[Any], None]

PATCHES: dict[str, list[Patch]] = {}


def after_import(name: str) -> Callable[[Patch], Patch]:
    """Decorate a function that gets the module of this name."""

    def register(patch: Patch) -> Patch:
        PATCHES.setdefault(name, []).append(patch)
        if name in sys.modules:
            patch(sys.modules[name])
        return patch

    return register


def load(*always: str) -> None:
    """Import these patches, and those that the unit names. sitecustomize calls it."""
    for name in filter(None, [*always, *os.getenv("OPENSTACK_HA_PATCHES", "").split(",")]):
        try:
            __import__(name.replace("-", "_"))
        except Exception as error:
            # Python would report the error, and go on without the patch.
            sys.exit(f"expected the patch {name} to load, got {error!r}. Fix: run ./cloud drift --repair")


class Finder:
    @staticmethod
    def find_spec(name: str, path: Any = None, *_: Any) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path) if name in PATCHES else None
        if spec is None:
            return None
        loader: Any = spec.loader
        execute = loader.exec_module

        def load_patched(module: Any) -> None:
            execute(module)
            for patch in PATCHES[name]:
                patch(module)

        loader.exec_module = load_patched
        return spec


sys.meta_path.insert(0, Finder)

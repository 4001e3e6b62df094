"""End a daemon when it has read its configuration, and write the patches that have changed their modules to /tmp/loaded.

sitecustomize imports this last. A daemon imports its drivers only when the database or RabbitMQ answers, so this does that for it.
"""

import os

from after_import import PATCHES, after_import

waiting = [(name, patch) for name, patches in PATCHES.items() for patch in patches]
patches = {patch.__module__ for _, patch in waiting}


def noting(name, patch):
    def call(module):
        patch(module)
        if (name, patch) in waiting:
            waiting.remove((name, patch))

    return call


for name, patch in waiting:
    PATCHES[name][PATCHES[name].index(patch)] = noting(name, patch)


@after_import("oslo_config.cfg")
def report(cfg):
    parse = cfg.ConfigOpts.__call__

    def parse_and_report(self, *arguments, **options):
        parse(self, *arguments, **options)
        if self is not cfg.CONF:
            return
        for name, _ in list(waiting):
            __import__(name)
        with open("/tmp/loaded", "w") as file:
            print(*sorted(patches - {patch.__module__ for _, patch in waiting}), file=file)
        os.killpg(0, 9)

    cfg.ConfigOpts.__call__ = parse_and_report

import { dropInPath, lines } from "../../util/render";
import type { ServiceFiles } from "../../core/service";

/** Debian's unit of Prometheus or one of its helpers, with the plan's flags. */
export function withFlags(name: string, flags: readonly string[]): ServiceFiles {
  return {
    [dropInPath(name)]: {
      content: lines(
        "[Unit]",
        "StartLimitIntervalSec=0",
        "",
        "[Service]",
        "ExecStart=",
        [`ExecStart=/usr/bin/${name}`, ...flags.map((flag) => `--${flag}`)].join(" \\\n  "),
        "Restart=always",
        "RestartSec=2",
      ),
    },
  };
}

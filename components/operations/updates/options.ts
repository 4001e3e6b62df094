import { z } from "zod";
import { text } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

/** `2026-12-01` and `2026-12-01T08:00:00Z` are states too. */
export const snapshot = text(
  /^20\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3])(?:[0-5]\d){2}Z$/,
  "is not a state of Debian's archive",
  "write a time in UTC, such as 20261201T080000Z, or a date",
  (time) =>
    time
      .toUpperCase()
      .replace(/[-:]|\.\d+/g, "")
      .replace(/^\d{8}$/, "$&T000000Z"),
);

const updates = z
  .strictObject({
    snapshot: snapshot
      .describe(
        "The state of Debian's archive that hosts install from. `./cloud update` raises it. Default: the newest.",
      )
      .optional(),
    record: text(
      /^(?!\/|(?:.*\/)?\.\.\/).*\.ya?ml$/,
      "is not the path of a YAML file in the project",
      "let ./cloud update set it",
    )
      .describe(
        "The file in which `./cloud update` lists what the next `up` installs and restarts.",
      )
      .optional(),
    lock: text(
      /^(?![/-]|(?:.*\/)?\.\.\/)[\w./-]+\.txt$/,
      "is not the path of a text file in the project",
      "let ./cloud update set it",
    )
      .describe(
        "The lock file in which `./cloud update` lists OpenStack's Python packages. It counts only for its own release. Default: that of openstack-ha.",
      )
      .optional(),
    patches: z
      .array(
        text(
          /^(?![/-]|(?:.*\/)?\.\.\/)[\w./+-]+\.(?:patch|diff)$/,
          "is not the path of a patch in the project",
          "write one such as updates/CVE-2026-12345.patch",
        ),
      )
      .describe(
        "Files with fixes for OpenStack's Python packages that PyPI doesn't have yet, in the order in which they apply. Default none.",
      )
      .default([]),
    sources: z
      .array(
        text(
          /^deb [^\p{Cc}$]+$/u,
          "is not a line of sources.list",
          "write deb, the URL, the suite and main",
        ),
      )
      .describe(
        "Lines that replace the hosts' package sources. `{snapshot}` stands for that option. Default none.",
      )
      .default([]),
  })
  .describe("Updates of Debian's and OpenStack's packages.");

export const options = { blocks: { updates: updates.prefault({}) } } satisfies ServiceOptions;

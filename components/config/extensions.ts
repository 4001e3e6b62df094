import { siteBlocks } from "./catalogue";
import type { Candidate, Report } from "./rules";

/** Where an extension has options, the schema refuses unknown ones. */
export function checkSite({ catalogue, settings }: Candidate, report: Report): void {
  if (Object.keys(siteBlocks(catalogue)).length > 0) return;
  for (const name of Object.keys(settings.site ?? {}))
    report(
      `site.${name}`,
      "no extension has these options",
      "remove them, or add their module to extensions",
    );
}

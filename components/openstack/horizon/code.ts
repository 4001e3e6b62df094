import type { Cloud } from "../../config";
import { type StepContent, TURN_SECONDS } from "../../core/document";
import type { ServiceFiles, Target } from "../../core/service";
import {
  commandFile,
  ENVIRONMENTS,
  hasEnvironment,
  prefix,
  programPath,
  sitePackages,
} from "../../release/environment";

/** Where the dashboard's code and static files are: in Debian's folders, or in the release's environment. */

export function codeFolder(cloud: Cloud): string {
  return hasEnvironment(cloud)
    ? `${sitePackages(cloud)}/openstack_dashboard`
    : "/usr/share/openstack-dashboard";
}

export function staticFolder(cloud: Cloud): string {
  return hasEnvironment(cloud) ? `${prefix(cloud)}/static` : "/var/lib/openstack-dashboard/static";
}

export function manageFile(cloud: Cloud): ServiceFiles {
  return commandFile(
    "horizon-manage",
    hasEnvironment(cloud)
      ? programPath(cloud, "horizon-manage")
      : `python3 ${codeFolder(cloud)}/manage.py`,
  );
}

/** Debian's code reads the same settings when its packages are updated, and would overwrite the environment's files. */
export function codeSettings(cloud: Cloud): string[] {
  if (!hasEnvironment(cloud)) return [];
  return [
    `if ROOT_PATH.startswith("${ENVIRONMENTS}/"):`,
    '    POLICY_FILES_PATH = ROOT_PATH + "/conf"',
    '    STATIC_ROOT = ROOT_PATH.split("/lib/")[0] + "/static"',
  ];
}

/** What Debian's packages do when they are installed. */
export function staticFiles({ cloud, services }: Target): StepContent {
  if (!hasEnvironment(cloud)) return {};
  return {
    params: {
      panels: services.flatMap(({ panels }) => panels?.file ?? []),
      site: sitePackages(cloud),
      static: staticFolder(cloud),
    },
    script: "horizon/static.sh",
    timeout: TURN_SECONDS,
  };
}

import * as fs from "node:fs";
import { servicesIn } from "../../components/core/catalogue";
import type { Outputs } from "../../components/core/outputs";
import type { Cloud } from "../../components/config";
import { OpenStack } from "../../components/access/openstack";
import { BUILT_IN } from "../../components/services";
import { scriptPath } from "../../components/util/paths";
import { type IniSections, merged } from "../../components/util/render";
import type { Tested } from "../../components/core/tempest";

/** What Tempest has to know of every cloud. oslo.config merges sections of the same name. */
export function commonConf(): string {
  const sections = merged(BUILT_IN.services.map(({ tempest }) => tempest?.common ?? {}));
  return fs.readFileSync(scriptPath("tempest/tempest.conf"), "utf8") + text(sections);
}

/** The same, then what this cloud has of its own. */
export async function tempestConf(
  cloud: Cloud,
  outputs: Pick<Outputs, "adminPassword" | "authUrl" | "region">,
  authority?: string,
): Promise<string> {
  const present = new Set(servicesIn(cloud).map(({ name }) => name));
  const sections: IniSections = {
    // oslo.config removes the quotes, which keep spaces at either end.
    auth: { admin_password: `"${outputs.adminPassword}"` },
    identity: {
      uri_v3: outputs.authUrl,
      region: outputs.region,
      ...(authority !== undefined && { ca_certificates_file: authority }),
    },
    service_available: Object.fromEntries(
      cloud.catalogue.services
        .filter(({ layer, frontends }) => layer === "openstack" && frontends?.[0]?.vips.length)
        .map((each) => [each.tempest?.name ?? each.name, present.has(each.name)]),
    ),
  };
  const parts = [sections];
  const running = tested(cloud, outputs);
  for (const { tempest } of servicesIn(cloud))
    parts.push((await tempest?.ofCloud?.(running)) ?? {});
  // A dollar would refer to another option.
  return commonConf() + text(merged(parts)).replaceAll("$", "$$$$");
}

function text(sections: IniSections): string {
  const blocks = Object.entries(sections).map(([name, options]) => {
    const lines = Object.entries(options).map(([key, value]) => `${key} = ${String(value)}\n`);
    return `\n[${name}]\n${lines.join("")}`;
  });
  return blocks.join("");
}

function tested(cloud: Cloud, outputs: Pick<Outputs, "adminPassword" | "authUrl">): Tested {
  let api: Promise<OpenStack> | undefined;

  const idOf: Tested["idOf"] = async (type, path, kind, name) => {
    api ??= OpenStack.admin(outputs);
    const match = await (await api).offered(type, path, kind, name);
    if (match) return match.id;
    throw new Error(
      `expected ${name} among the cloud's ${kind}, got none. Fix: add it to openstack-ha:content, then run ./cloud up`,
    );
  };
  return { cloud, authUrl: outputs.authUrl, idOf };
}

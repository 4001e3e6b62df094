import * as fs from "node:fs";
import { hasCompute, servicesIn, SERVICES } from "../../components/services";
import { type Cloud, hostsWith } from "../../components/config";
import { type Named, SMALLEST } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import { scriptPath } from "../../components/core/paths";
import { type Outputs } from "../../components/core/outputs";

/** What tempest has to know of every cloud. */
export const COMMON = scriptPath("tempest/tempest.conf");

export function dashboardUrl(cloud: Cloud): string {
  return cloud.tls ? `https://${cloud.tls.name}/horizon/` : `http://${cloud.vips.public}/horizon/`;
}

/** scripts/tempest/tempest.conf, then what this cloud has of its own: oslo.config merges sections of the same name. */
export async function tempestConf(
  cloud: Cloud,
  outputs: Pick<Outputs, "adminPassword" | "authUrl" | "region">,
  authority?: string,
): Promise<string> {
  const present = new Set(servicesIn(cloud).map(({ name }) => name));
  const sections: Record<string, Record<string, unknown>> = {
    // oslo.config removes the quotes, which keep spaces at either end.
    auth: { admin_password: `"${outputs.adminPassword}"` },
    identity: {
      uri_v3: outputs.authUrl,
      region: outputs.region,
      ...(authority !== undefined && { ca_certificates_file: authority }),
    },
    service_available: Object.fromEntries(
      SERVICES.filter(({ layer, frontends }) => layer === "openstack" && frontends).map((each) => [
        each.name,
        present.has(each.name),
      ]),
    ),
    // With an address, the plugin asks Heat while tempest looks for tests.
    ...(present.has("heat") && { heat_plugin: { auth_url: outputs.authUrl } }),
    ...(hasCompute(cloud) && (await contentOf(cloud, outputs, present))),
  };
  const text = Object.entries(sections).map(([name, options]) => {
    // A dollar would refer to another option.
    const lines = Object.entries(options).map(
      ([key, value]) => `${key} = ${String(value).replaceAll("$", "$$$$")}\n`,
    );
    return `\n[${name}]\n${lines.join("")}`;
  });
  return fs.readFileSync(COMMON, "utf8") + text.join("");
}

async function contentOf(
  cloud: Cloud,
  outputs: Pick<Outputs, "adminPassword" | "authUrl">,
  present: ReadonlySet<string>,
): Promise<Record<string, Record<string, unknown>>> {
  const api = await OpenStack.admin(outputs);
  const find = async (type: string, list: string, kind: string, name: string): Promise<Named> => {
    const found = await api.get<Named[]>(type, list, kind);
    const match = found.find((each) => each.name === name);
    if (match) return match;
    throw new Error(
      `expected ${name} among the cloud's ${kind}, got none. Fix: add it to openstack-ha:content, then run ./cloud up`,
    );
  };
  const [image, nano, micro, external, extensions] = await Promise.all([
    find("image", "/v2/images?name=test&status=active", "images", "test"),
    find("compute", "/flavors", "flavors", SMALLEST),
    find("compute", "/flavors", "flavors", "m1.micro"),
    find("network", "/v2.0/networks?router:external=true", "networks", "external"),
    api.get<{ alias: string }[]>("network", "/v2.0/extensions", "extensions"),
  ]);
  const computes = hostsWith(cloud, "compute").length;
  return {
    dashboard: { dashboard_url: dashboardUrl(cloud) },
    compute: {
      image_ref: image.id,
      flavor_ref: nano.id,
      flavor_ref_alt: micro.id,
      min_compute_nodes: computes,
    },
    "compute-feature-enabled": {
      attach_encrypted_volume: present.has("barbican"),
      // Nova refuses to resize a server on its host.
      resize: computes > 1,
    },
    network: { public_network_id: external.id },
    "network-feature-enabled": { api_extensions: extensions.map(({ alias }) => alias).join() },
  };
}

import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import { hasCompute } from "../core/catalogue";
import type { Outputs } from "../core/outputs";
import type { Cloud, SshAccess } from "../config";
import { dashboardUrl } from "../core/url";
import { quoted } from "../util/text";
import { topologySvg } from "./topology";
import { cloudFolder } from "../util/paths";
import { stretched } from "../core/time";
import { writePrivate } from "../util/files";

const ONLY_OWNER = 0o600;
const SSH_PORT = 22;
/** Name of the jump host in these files. The dot keeps it apart from the cloud's hosts. */
const BASTION = "bastion.inventory";

/** Write what gives a person access to the cloud into .cloud/STACK: clouds.yaml, openrc, ssh_config, and its topology. Returns what to do with them. */
export function writeCredentials(cloud: Cloud, outputs: Outputs): string {
  const { stack } = cloud;
  const folder = cloudFolder(stack);
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const write = (name: string, content: string, mode = ONLY_OWNER): void => {
    writePrivate(path.join(folder, name), content, mode);
  };
  const authority = authorityFile(outputs, stack);
  if (outputs.authority === undefined) fs.rmSync(path.join(folder, AUTHORITY), { force: true });
  else write(AUTHORITY, outputs.authority, 0o644);
  // A project that `init` did not write may not ignore this folder.
  write(".gitignore", "*\n", 0o644);
  write("clouds.yaml", cloudsYaml(stack, outputs, authority));
  write("openrc", openrc(outputs, authority));
  write("id_ed25519", outputs.sshPrivateKey);
  write("known_hosts", knownHosts(cloud, outputs.sshHostKeys));
  write("ssh_config", sshConfig(cloud, folder));
  write("topology.svg", topologySvg(cloud), 0o644);

  const shown = path.relative(process.cwd(), folder);
  return [
    ...Object.entries(outputs.endpoints).map(([name, url]) => `${name.padEnd(12)} ${url}`),
    ...(hasCompute(cloud)
      ? [`dashboard    ${dashboardUrl(cloud)} (login: ./cloud dashboard -s ${stack})`]
      : []),
    `openrc       source ${shown}/openrc`,
    `clouds.yaml  OS_CLIENT_CONFIG_FILE=${shown}/clouds.yaml OS_CLOUD=${stack}`,
    `hosts        ssh -F ${shown}/ssh_config ${cloud.hosts[0]?.name ?? "HOST"}`,
    `topology     ${shown}/topology.svg`,
  ].join("\n");
}

/** The CA's certificate, for clients that do not trust it yet. */
const AUTHORITY = "authority.pem";

export function authorityFile(
  { authority }: Pick<Outputs, "authority">,
  stack: string,
): string | undefined {
  return authority === undefined ? undefined : path.join(cloudFolder(stack), AUTHORITY);
}

/** https://docs.openstack.org/openstacksdk/latest/user/config/configuration.html */
function cloudsYaml(stack: string, outputs: Outputs, authority?: string): string {
  return stringify({
    clouds: {
      [stack]: {
        auth: {
          auth_url: outputs.authUrl,
          password: outputs.adminPassword,
          project_domain_name: "Default",
          project_name: "admin",
          user_domain_name: "Default",
          username: "admin",
        },
        ...(authority === undefined ? {} : { cacert: authority }),
        identity_api_version: 3,
        interface: "public",
        region_name: outputs.region,
      },
    },
  });
}

function openrc(outputs: Outputs, authority?: string): string {
  const variables = {
    OS_AUTH_URL: outputs.authUrl,
    ...(authority === undefined ? {} : { OS_CACERT: authority }),
    OS_IDENTITY_API_VERSION: "3",
    OS_INTERFACE: "public",
    OS_PASSWORD: outputs.adminPassword,
    OS_PROJECT_DOMAIN_NAME: "Default",
    OS_PROJECT_NAME: "admin",
    OS_REGION_NAME: outputs.region,
    OS_USERNAME: "admin",
    OS_USER_DOMAIN_NAME: "Default",
  };
  return Object.entries(variables)
    .map(([name, value]) => `export ${name}=${quoted(value)}\n`)
    .join("");
}

export function knownHosts(cloud: Cloud, keys: Outputs["sshHostKeys"]): string {
  const line = (name: string, { address, port }: SshAccess, key: string): string =>
    `${name},${port === SSH_PORT ? address : `[${address}]:${port}`} ${key}\n`;
  const { bastion } = cloud.inventory;
  return [
    ...cloud.hosts.map((host) => line(host.name, host.ssh, keys[host.name] ?? "")),
    ...(bastion ? [line(BASTION, bastion, bastion.hostKey ?? "")] : []),
  ].join("");
}

/** @param folder Where the key and known_hosts are. */
export function sshConfig(cloud: Cloud, folder: string): string {
  const fullNames = new Map(cloud.hosts.map(({ name, fullName }) => [name, fullName ?? ""]));
  const patterns = (name: string): string => `${name} ${fullNames.get(name) ?? ""}`.trim();
  const host = (name: string, { address, port, user }: SshAccess, ...more: string[]): string =>
    [
      `Host ${patterns(name)}`,
      `  HostName ${address}`,
      // known_hosts has it by its name.
      `  HostKeyAlias ${name}`,
      ...(port === SSH_PORT ? [] : [`  Port ${port}`]),
      ...(user === "root" ? [] : [`  User ${user}`]),
      ...more,
      "",
    ].join("\n");
  const { bastion } = cloud.inventory;
  const jump = bastion ? [`  ProxyJump ${BASTION}`] : [];
  return [
    ...cloud.hosts.map(({ name, ssh }) => host(name, ssh, ...jump)),
    ...(bastion ? [host(BASTION, bastion)] : []),
    `Host ${[...cloud.hosts.map(({ name }) => patterns(name)), ...(bastion ? [BASTION] : [])].join(" ")}
  User root
  IdentityFile "${folder}/id_ed25519"
  IdentitiesOnly yes
  UserKnownHostsFile "${folder}/known_hosts"
  StrictHostKeyChecking yes
  ConnectTimeout ${stretched(5)}
  ServerAliveInterval 15
  ServerAliveCountMax ${stretched(8)}
`,
  ].join("\n");
}

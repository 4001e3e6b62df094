import { execFileSync, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as https from "node:https";
import * as path from "node:path";
import { once } from "node:events";

/** A company's directory and OpenID provider on this machine: Debian's slapd, and oidc-provider. */

export const SUFFIX = "dc=example,dc=org";
/** With what is special in the files of Keystone and Apache. */
export const SECRET = 'a $b ${PATH} "c" \\d #e';
export const PASSWORD = "correct horse";

const ENTRIES = `dn: ${SUFFIX}
objectClass: domain
dc: example

dn: uid=member,${SUFFIX}
objectClass: inetOrgPerson
uid: member
cn: member
sn: member
userPassword: ${PASSWORD}

dn: cn=research,${SUFFIX}
objectClass: groupOfNames
cn: research
member: uid=member,${SUFFIX}

dn: cn=keystone,${SUFFIX}
objectClass: person
cn: keystone
sn: keystone
userPassword: ${SECRET}
`;

/** Both use company.pem and company.key in the folder. */
export function makeCertificate(folder: string, address: string): void {
  if (fs.existsSync(path.join(folder, "company.pem"))) return;
  const options = `req -x509 -newkey rsa:2048 -nodes -keyout company.key -out company.pem -subj /CN=${address} -addext subjectAltName=IP:${address}`;
  execFileSync("openssl", options.split(" "), { cwd: folder, stdio: "pipe" });
}

/** It demands TLS and an account. @returns What stops it. */
export function startDirectory(folder: string, url: string): () => Promise<unknown> {
  const conf = path.join(folder, "slapd.conf");
  const lines = [
    ...["core", "cosine", "inetorgperson"].map((name) => `include /etc/ldap/schema/${name}.schema`),
    ...[
      "moduleload /usr/lib/ldap/back_mdb",
      `TLSCertificateFile ${folder}/company.pem`,
      `TLSCertificateKeyFile ${folder}/company.key`,
      "security tls=1",
    ],
    ...[
      "database mdb",
      `suffix ${SUFFIX}`,
      `directory ${fs.mkdtempSync(path.join(folder, "ldap-"))}`,
      "access to * by users read by anonymous auth",
    ],
  ];
  fs.writeFileSync(conf, `${lines.join("\n")}\n`);
  execFileSync("/usr/sbin/slapadd", ["-f", conf], { input: ENTRIES });
  const daemon = spawn("/usr/sbin/slapd", ["-f", conf, "-h", url, "-d", "0"], { stdio: "inherit" });
  const ended = once(daemon, "exit");
  return () => {
    daemon.kill();
    return ended;
  };
}

const GROUPS: Record<string, string[]> = {
  member: ["research", "unknown"],
  crafty: ['JSON:{"name": "research", "domain": {"name": "sso"}}'],
};

interface Provider {
  callback(): () => void;
  Client: { find(id: string): Promise<object> };
  IdToken: new (
    claims: object,
    options: object,
  ) => { scope: string; issue(options: object): Promise<string> };
}

/** Its login page takes any password. */
export async function startProvider(folder: string, issuer: string, redirect: string) {
  const name = "oidc-provider";
  const { default: Provider } = (await import(name)) as {
    default: new (issuer: string, options: object) => Provider;
  };
  const claims = (user: string) => ({ sub: user, preferred_username: user, groups: GROUPS[user] });
  const device = {
    grant_types: ["urn:ietf:params:oauth:grant-type:device_code"],
    response_types: [],
    token_endpoint_auth_method: "none",
  };
  const provider = new Provider(issuer, {
    clients: [
      { client_id: "openstack", client_secret: SECRET, redirect_uris: [redirect] },
      { client_id: "cli", ...device },
      { client_id: "wiki", ...device },
    ],
    claims: { profile: ["preferred_username", "groups"] },
    conformIdTokenClaims: false,
    features: { deviceFlow: { enabled: true } },
    findAccount: (_: unknown, accountId: string) => ({
      accountId,
      claims: () => claims(accountId),
    }),
  });
  const [cert, key] = ["pem", "key"].map((end) =>
    fs.readFileSync(path.join(folder, `company.${end}`)),
  );
  const { hostname, port } = new URL(issuer);
  const server = https
    .createServer({ cert, key }, provider.callback())
    .listen(Number(port), hostname);
  return {
    stop: () => {
      server.close().closeAllConnections();
    },
    async idToken(user: string, client: string): Promise<string> {
      const token = new provider.IdToken(claims(user), {
        client: await provider.Client.find(client),
      });
      token.scope = "openid profile";
      return token.issue({ use: "idtoken" });
    },
  };
}

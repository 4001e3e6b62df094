/**
 * Every secret there is, as data: add one here and it can be asked for, rotated and overridden.
 * None is stored; all are derived from the stack's seed (see components/secrets/index.ts).
 */

/**
 * - `password`: base62 text
 * - `keyfile`: longer base62 text for a daemon's key file
 * - `ssh`: an ed25519 pair
 * - `ssh-public`: the public half of another family's pair. No secret, but it travels with them
 * - `fernet`: 32 bytes, base64url
 * - `cephx`: an AES key as Ceph writes it
 * - `tls`: a key on the curve P-256, in PEM
 */
type SecretKind = "password" | "keyfile" | "ssh" | "ssh-public" | "fernet" | "cephx" | "tls";

export interface SecretEntry {
  readonly kind: SecretKind;
  readonly meaning: string;
  /** Characters of a password or key file. Default 32 (190 bits). */
  readonly length?: number;
  /** The name is a family: one secret for each host, or for each rotation, named `<name>-<host>` or `<name>-<n>`. */
  readonly per?: "host" | "rotation";
  /** It can't be rotated yet: what it opens or encrypts would keep the old one. */
  readonly fixed?: true;
  /** The family whose public halves these are; they have its versions. */
  readonly of?: string;
}

/** A service's account in Keystone and the one in the database. */
function account(name: string, title: string): Record<string, SecretEntry> {
  return {
    [name]: { kind: "password", meaning: `${title}'s account in Keystone` },
    [`${name}-db`]: { kind: "password", meaning: `${title}'s database account` },
  };
}

/** Services that a cloud has only if its option `services` names them. */
export const optionalServices = ["barbican", "heat"] as const;

export const secretCatalogue: Readonly<Record<string, SecretEntry>> = {
  ...account("barbican", "Barbican"),
  "barbican-kek": {
    kind: "fernet",
    meaning: "key that Barbican encrypts every other key with; it can't be rotated yet",
    per: "rotation",
  },
  bmc: {
    kind: "password",
    meaning: "a BMC that has a password of its own (bmc.ownPassword)",
    per: "host",
    length: 16,
  },
  "ceph-admin": { kind: "cephx", meaning: "Ceph's administrator", fixed: true },
  "ceph-cinder": {
    kind: "cephx",
    meaning: "volumes and servers' disks in Ceph",
    // Running servers keep the old key.
    fixed: true,
  },
  "ceph-glance": { kind: "cephx", meaning: "images in Ceph" },
  "ceph-mon": {
    kind: "cephx",
    meaning: "key that Ceph's monitors know each other by",
    fixed: true,
  },
  ...account("cinder", "Cinder"),
  "corosync-authkey": {
    kind: "keyfile",
    meaning: "key that encrypts and authenticates Corosync's traffic",
    // Corosync takes 128 to 4096 bytes; 256 is what pcs writes.
    length: 256,
  },
  ...account("glance", "Glance"),
  ...account("heat", "Heat"),
  "heat-domain-admin": {
    kind: "password",
    meaning: "Heat's administrator of the domain of its stacks' users",
  },
  "heat-encryption": {
    kind: "password",
    meaning: "key that Heat encrypts users' credentials with in its database",
    fixed: true,
  },
  horizon: {
    kind: "password",
    meaning: "key that the dashboard's cookies are signed with",
    length: 64,
  },
  "horizon-db": {
    kind: "password",
    meaning: "Horizon's database account",
  },
  "keystone-admin": {
    kind: "password",
    meaning: "the cloud's admin user",
  },
  "keystone-credential": {
    kind: "fernet",
    meaning: "keys that encrypt stored credentials (EC2, TOTP)",
    per: "rotation",
  },
  "keystone-db": {
    kind: "password",
    meaning: "Keystone's database account",
  },
  "keystone-fernet": {
    kind: "fernet",
    meaning: "keys that tokens are encrypted with",
    per: "rotation",
  },
  "libvirt-fence": {
    kind: "ssh",
    meaning: "key that controllers switch off a lost virtual machine with, on its hypervisor",
  },
  ...account("neutron", "Neutron"),
  "neutron-metadata": {
    kind: "password",
    meaning: "what the metadata agents sign guests' requests with",
  },
  ...account("nova", "Nova"),
  "pacemaker-bmc": {
    kind: "password",
    meaning: "the hosts' BMCs, for fencing",
    // IPMI 1.5 knows 16 bytes, and some controllers cut the rest off without a word.
    length: 16,
  },
  ...account("placement", "Placement"),
  "rabbitmq-cookie": {
    kind: "password",
    meaning: "Erlang cookie that lets the brokers form one cluster",
    // Nodes with different ones are no cluster.
    fixed: true,
  },
  "rabbitmq-openstack": {
    kind: "password",
    meaning: "the OpenStack services' account on the message bus",
  },
  "ssh-deployer": {
    kind: "ssh",
    meaning: "key that this program reaches the hosts with",
  },
  "ssh-host": {
    kind: "ssh",
    meaning: "a host's own key, so that the first connection already knows it",
    per: "host",
  },
  "ssh-known": {
    kind: "ssh-public",
    of: "ssh-host",
    meaning: "a host's public key, for other hosts to know it by",
    per: "host",
  },
  "ssh-nova": {
    kind: "ssh",
    meaning: "key that compute hosts reach each other with when a guest moves",
  },
  "tls-public": {
    kind: "tls",
    meaning: "key of the public VIP's certificate (tls.certificate)",
  },
};

/**
 * The entry of a secret by its full name, family members included, in a cloud of these hosts.
 *
 * @param hosts A set or map of their names.
 */
export function findSecret(
  name: string,
  hosts: { has(host: string): boolean },
): SecretEntry | undefined {
  return Object.entries(secretCatalogue).find(([entryName, { per }]) => {
    if (per === undefined) {
      return name === entryName;
    }
    const member = name.startsWith(`${entryName}-`) ? name.slice(entryName.length + 1) : "";
    return per === "host" ? hosts.has(member) : /^[1-9]\d*$/.test(member);
  })?.[1];
}

/** The names that `secretVersions` can rotate in a cloud of these hosts. Fernet repositories rotate by a count of their own. */
export function rotatableNames(hosts: readonly string[]): string[] {
  return Object.entries(secretCatalogue)
    .filter(([, { fixed, of }]) => !fixed && of === undefined)
    .flatMap(([name, { per }]) => {
      if (per === "host") {
        return hosts.map((host) => `${name}-${host}`);
      }
      return per === "rotation" ? [] : [name];
    })
    .sort();
}

/** The names that `secrets` can set by hand: the passwords. */
export function overridableNames(hosts: readonly string[]): string[] {
  return Object.entries(secretCatalogue)
    .filter(([, { kind }]) => kind === "password")
    .flatMap(([name, { per }]) => (per ? hosts.map((host) => `${name}-${host}`) : [name]));
}

/** The secret that has the password of a host's BMC. */
export function bmcSecret(
  host: string,
  { ownPassword }: { readonly ownPassword: boolean },
): string {
  return ownPassword ? `bmc-${host}` : "pacemaker-bmc";
}

/** Whether it is the password of an existing BMC, which the operator chose. */
export function isGiven(name: string): boolean {
  return name === "pacemaker-bmc" || name.startsWith("bmc-");
}

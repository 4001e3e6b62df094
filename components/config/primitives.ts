import { z } from "zod";
import { cleanIp, cleanRange, spanOf } from "./spans";

/** What options are made of. */

/** What follows a check would only say the same in other words. */
const ABORT = { abort: true } as const;

/** Text of one form. The message reads `"<value>" <what>; <fix>`. `clean` turns other spellings into that form. */
export function text(
  pattern: RegExp,
  what: string,
  fix: string,
  clean = (value: string): string => value,
): z.ZodString {
  return z
    .string()
    .overwrite(clean)
    .regex(pattern, { error: ({ input }) => `${JSON.stringify(input)} ${what}; ${fix}`, ...ABORT });
}

export function integer(minimum: number, maximum: number): z.ZodInt;
export function integer(minimum: number, maximum: number, fallback: number): z.ZodDefault<z.ZodInt>;
export function integer(minimum: number, maximum: number, fallback?: number): z.ZodType {
  const number = z.int().min(minimum, ABORT).max(maximum, ABORT);
  return fallback === undefined ? number : number.default(fallback);
}

export const flag = (fallback: boolean): z.ZodDefault<z.ZodBoolean> =>
  z.boolean().default(fallback);

export const address = z.string().meta({ examples: ["10.77.0.10"] });

/** DNS ignores capitals and a last dot. */
const cleanName = (name: string): string => name.toLowerCase().replace(/\.$/, "");

export const addressOrName = z
  .string()
  .overwrite(cleanName)
  .meta({ examples: ["10.77.0.10"] });

const DNS_LABEL = "[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
export const DNS_NAME = new RegExp(`^${DNS_LABEL}(?:\\.${DNS_LABEL})*$`);

export const dnsName = text(
  DNS_NAME,
  "is not a valid host name",
  "use letters, digits and inner hyphens or dots",
  cleanName,
).max(253);

export const label = (what: string): z.ZodString =>
  text(
    /^[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?$/,
    `is not a valid ${what}`,
    "use letters, digits and inner hyphens, underscores or dots",
  );

export const haproxyDuration = text(
  /^[1-9]\d*(?:ms|s|m|h)$/,
  "is not a duration as HAProxy writes it",
  "write a whole number with ms, s, m or h, such as 3s",
  (value) =>
    value.replace(/^(\d+)\s*(ms|s|m|h)(?:ec|econds?|in|inutes?|ours?)?$/i, "$1$2").toLowerCase(),
).meta({ examples: ["3s"] });

export const hyphenated = (name: string): string => name.toLowerCase().replaceAll("_", "-");

/** A trait of Placement is named after it, and those have only capitals, digits and underscores. */
export const groupName = text(
  /^(?!zone-)[a-z0-9]+(?:-[a-z0-9]+)*$/,
  "is not a valid group name",
  "use letters, digits and inner hyphens, and don't begin with zone-",
  hyphenated,
).max(63);

/** As Nova takes them for aggregates and flavors. */
export const properties = z
  .record(z.string(), z.union([z.string().max(255), z.number(), z.boolean()]))
  .refine((all) => Object.keys(all).every((key) => /^[\w:. -]{1,255}$/.test(key)), {
    error: "Nova refuses the name of one of these; use letters, digits and - _ : . only",
  });

export const interfaceName = text(
  /^[A-Za-z0-9][A-Za-z0-9_.-]{0,14}$/,
  "is not the name of a network interface",
  "write it as `ip link` shows it, 15 characters at most",
).meta({ description: "The interface, as `ip link` shows it.", examples: ["bond0.110"] });

export const pemFile = (description: string): z.ZodString =>
  text(
    /^(?!\/|(?:.*\/)?\.\.\/).*\.(?:pem|crt)$/,
    "is not the path of a certificate in the project",
    "set the path of a .pem file, from the project's folder",
  ).meta({ description, examples: ["tls/production.pem"] });

/** It becomes a part of the names of interfaces, pools or secrets. */
export const plainName = (longest: number): z.ZodString =>
  text(
    /^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/,
    "is not a valid name",
    "use letters, digits and inner hyphens, and begin with a letter",
    hyphenated,
  ).max(longest);

/** Where backups of volumes are, unless `volumeBackups` names another place. */
export const BACKUPS_IN_CEPH = { pool: "backups", user: "cinder-backup" } as const;

export const cephUser = text(
  /^[\w][\w.-]*$/,
  "is not a user of Ceph",
  "write its name, such as cinder",
  (each) => each.replace(/^client\./, ""),
);

/** An address of IPv4 or IPv6. */
export const anyAddress = z
  .string()
  .overwrite(cleanIp)
  .meta({ examples: ["203.0.113.1"] });

/** A network of IPv4 or IPv6. An address alone stands for itself. */
export const addressRange = z
  .string()
  .overwrite(cleanRange)
  .refine((range) => range.includes("/") && spanOf(range) !== undefined, {
    error: ({ input }) =>
      `${JSON.stringify(input)} is not a network; write its first address and its prefix, such as 203.0.113.0/24 or 2001:db8:1::/64`,
  })
  .meta({ examples: ["203.0.113.0/24"] });

export const oneLine = text(
  /^(?!.*\$\{secret:)[^\p{Cc}]*$/u,
  "has a line break, or the name of a secret",
  "write plain text on one line",
);

export const optionName = text(
  /^[a-z][a-z0-9_]*$/i,
  "is not the name of an option",
  "use letters, digits and underscores",
);

/** A section of a service's own configuration file. */
export const iniOptions = z
  .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
  .refine(
    (all) =>
      Object.entries(all).every(
        ([key, value]) =>
          optionName.safeParse(key).success && oneLine.safeParse(String(value)).success,
      ),
    {
      error:
        "a configuration file can't hold one of these; use letters, digits and underscores for names, and one line for values",
    },
  );

/** A domain of Keystone for users of another system. */
export const userDomain = plainName(40).refine((name) => name !== "default" && name !== "heat", {
  error: "the cloud's own accounts are in this domain; choose another name",
});

/** A public key is fields, each after its length in four bytes; the first is its kind (RFC 4253, 6.6). */
function isWholeKey(line: string): boolean {
  const [kind = "", base64 = ""] = line.split(" ");
  const bytes = Buffer.from(base64, "base64");
  const fields: Buffer[] = [];
  let at = 0;
  while (at + 4 <= bytes.length) {
    const end = at + 4 + bytes.readUInt32BE(at);
    fields.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return at === bytes.length && fields.length > 1 && fields[0]?.toString() === kind;
}

export const hostKey = text(
  /^(?:ssh-ed25519|ecdsa-sha2-nistp(?:256|384|521)|ssh-rsa) [A-Za-z0-9+/]+={0,2}(?: .*)?$/,
  "is not an SSH host key",
  "set type and key, as `ssh-keyscan -t ed25519 HOST` shows them, and compare with the host's console",
  // ssh-keyscan prints the host before the key, and a .pub file has a comment after it.
  (line) => line.replace(/^(?:\S+\s+)?((?:ssh|ecdsa)-\S+)\s+(AAAA\S+)(?:[ \t].*)?$/, "$1 $2"),
)
  .refine(isWholeKey, {
    error:
      "the key is incomplete, or of another type; copy the whole line, as `ssh-keyscan -t ed25519 HOST` shows it",
  })
  .meta({
    description: "The SSH server's public host key, which identifies the host.",
    examples: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ0K..."],
  });

/** A URL of one of these schemes, such as `https?`, without a password. */
export const urlWith = (schemes: string, what: string, fix: string): z.ZodString =>
  text(new RegExp(String.raw`^(?:${schemes}):/{2}[^\s/@$]+(?:/[^\s$]*)?$`), what, fix);

export const stableDisk = text(
  /^\/dev\/(?!(?:[shv]d[a-z]+|xvd[a-z]+|nvme\d+n|mmcblk\d|dm-\d)[0-9p]*$)[A-Za-z0-9_.:+/-]+$/,
  "is not a stable path of a disk",
  "set one that stays the same after a reboot, such as /dev/disk/by-id/nvme-eui.0025385b01404e5a",
);

export const macAddress = text(
  /^[0-9a-fA-F]{2}(?:[:.-]?[0-9a-fA-F]{2}){5}$/,
  "is not a MAC address",
  "write six pairs of hexadecimal digits with colons, as `ip link` shows them",
).overwrite((mac) => mac.toLowerCase().replace(/(\w\w)\W?(?!$)/g, "$1:"));

export const bondPorts = z
  .array(interfaceName)
  .min(2)
  .refine((ports) => new Set(ports).size === ports.length, {
    error: "the bond lists a port twice; list each port once",
  });

export const aptSource = text(
  /^deb +(?:\[[^\]\n]*\] +)?https?:\/\/[^\s@]+(?: +\S+)+$/,
  "is not a line of apt's sources.list without a password",
  "write one such as deb http://mirror.example.org/debian trixie main",
);

/** Of restic. */
export const repository = text(
  /^(?:s3:(?:https?:\/{2})?[\w.:-]+\/|sftp:(?:\/{2})?\w[\w.-]*@\w[\w.-]*[:/]|\/)[^\p{Cc}$]+$/u,
  "is not a repository of restic",
  "write s3:HOST/BUCKET, sftp:USER@HOST:/FOLDER, or the absolute path of a mounted folder",
  (value) =>
    value
      .replace(/^s3:\/{2}/i, "s3:")
      .replace(/^\w+:/, (kind) => kind.toLowerCase())
      .replace(/\/+$/, ""),
);

import { execFileSync } from "node:child_process";
import test from "ava";
import { networkDifferences } from "../../cli/operations/host-network";
import { parseFacts } from "../../cli/operations/install/facts";
import { missingOptions } from "../../cli/operations/install/inspect";
import { disksWithData, objections } from "../../cli/operations/install/judge";
import { redactor } from "../../cli/operations/redact";
import type { Cloud } from "../../components/config";
import { networkFiles } from "../../components/hosts/networkd";
import { tar } from "../../components/util/tar";
import { type Options, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";

// What `host install`, `host network` and `support` decide. The suites install and vm-metal run them.

const SYSTEM = "/dev/disk/by-id/wwn-0x1";
const OSD = "/dev/disk/by-id/nvme-eui.0000000000110001";

function site(changes: Options = {}, file = "examples/three-servers.yaml"): Cloud {
  const options = structuredClone(readStackFile(file));
  for (const [option, value] of Object.entries(changes)) set(options, option, value);
  return parsedCloud(options, "site");
}

const INSTALLED = {
  "hosts[0].install": { serial: "7XK2F31", disks: [SYSTEM] },
  "hosts[0].ssh": {},
};

/** By the file's name, each on one line. */
function files(cloud: Cloud): Record<string, string> {
  const all = Object.entries(networkFiles(cloud, cloud.hosts[0]!));
  return Object.fromEntries(
    all.map(([path, text]) => [
      path.replace(/.*\/(50-openstack-ha-)?/, ""),
      text.trim().replace(/\n+/g, " "),
    ]),
  );
}

test("a bond carries the largest MTU, and only the public network gets a routing table", (t) => {
  const made = files(
    site({
      "networks.storage": {
        cidr: "10.20.2.0/24",
        mtu: 9000,
        gateway: "10.20.2.1",
        routes: [{ to: "10.30.0.0/255.255.0.0" }],
      },
      "networks.api": { cidr: "198.51.100.0/24", gateway: "198.51.100.1" },
      "vips.public": "198.51.100.10",
      "inventory.nics.api": { name: "public" },
      "inventory.interfaces": { public: { parent: "bond0", vlan: 150 } },
      "inventory.nameservers": "10.20.0.2",
      "hosts[0].interfaces": { eno1: { mac: "B0-7B-25-00-01-A1" }, spare: { mac: "b07b250001ff" } },
    }),
  );
  t.regex(
    made["bond0.netdev"]!,
    /MTUBytes=9000 MACAddress=b0:7b:25:00:01:a1 \[Bond\] Mode=802\.3ad LACPTransmitRate=fast/,
  );
  t.regex(made["bond0.network"]!, /KeepMaster=yes VLAN=bond0\.110 VLAN=bond0\.130 VLAN=public /);
  t.regex(made["eno2.network"]!, /Bond=bond0/);
  t.regex(
    made["bond0.110.network"]!,
    /MTUBytes=1500 .* Address=10\.20\.0\.11\/24 Gateway=10\.20\.0\.1 KeepConfiguration=static/,
  );
  t.regex(
    made["bond0.130.network"]!,
    /Address=10\.20\.2\.11\/24 KeepC.*\[Route\] Destination=10\.30\.0\.0\/16 Gateway=10\.20\.2\.1$/,
  );
  t.regex(made["public.netdev"]!, /Kind=vlan .*Id=150/);
  t.regex(
    made["public.network"]!,
    /Gateway=198\.51\.100\.1 Table=100 \[RoutingPolicyRule\] From=198\.51\.100\.0\/24 Table=100/,
  );
  t.like(made, {
    "resolv.conf": "nameserver 10.20.0.2",
    "spare.link": "[Match] PermanentMACAddress=b0:7b:25:00:01:ff [Link] Name=spare",
    "spare.network": undefined,
  });
});

test("a bridge gets the address, and without a gateway for management the external one is the default route", (t) => {
  const changes = { "inventory.interfaces": { br0: { bridge: "eno2" } }, ldap: undefined };
  const made = files(site(changes, "examples/two-ports.yaml"));
  t.regex(made["eno2.network"]!, /Bridge=br0/);
  t.regex(made["br0.network"]!, /Address=203\.0\.113\.11\/24 Gateway=203\.0\.113\.1 /);
  t.notRegex(Object.values(made).join(), /Table=/);
  t.throws(() => files(site({}, "examples/two-ports.yaml")), {
    message: /^interfaces\.br0: nothing says what br0 is made of\. Fix: /,
  });
});

for (const [changes, expected] of [
  [
    { "inventory.nics.management": { name: "bond0.110" } },
    /inventory\.interfaces\.bond0: nothing says what/,
  ],
  [
    { "inventory.nics.storage": { name: "eno1" } },
    /interfaces\.eno1: it is in bond0, so it can't carry a network/,
  ],
  [
    {
      "hosts[0].interfaces": { eno1: { mac: "b07b250001a1" }, eno2: { mac: "B0:7B:25:00:01:A1" } },
    },
    /hosts\[0\]\.interfaces\.eno2: it has the MAC address of eno1/,
  ],
  [{ "inventory.interfaces": { bond0: { bridge: "bond0" } } }, /interfaces\.bond0: /],
  [{ "hosts[0].install.disks": [OSD] }, /install\.disks\[0\]: \S+ is also a disk of Ceph/],
  [{ "hosts[0].install.disks": ["/dev/sda"] }, /is not a stable path/],
  [
    { "hosts[1].install": { serial: "7xk2f31" } },
    /hosts\[1\]\.install\.serial: it is also that of node1/,
  ],
  [{ "hosts[0].install.kernelOptions": ['quiet"; reboot'] }, /is not an option of the kernel/],
  [
    { "networks.storage.routes": [{ to: "10.30.0.0/16" }] },
    /routes\[0\]\.via: expected a router in 10\.20\.2\.0\/24, got none/,
  ],
] as const)
  test(`one error, before anything is touched: ${JSON.stringify(changes)}`, (t) => {
    const { message } = t.throws(() => site(structuredClone({ ...INSTALLED, ...changes })));
    t.regex(message, expected);
    t.is(message.match(/Fix: /g)?.length, 1);
  });

test("only a host that has the stack's network files can differ from them", (t) => {
  const cloud = site();
  const host = cloud.hosts[0]!;
  const read = Object.entries(networkFiles(cloud, host))
    .map(([path, text]) => `@@ ${path}\n${text}\n`)
    .join("");
  const own = "@@ /etc/resolv.conf\nnameserver 192.0.2.1\n";
  t.is(networkDifferences(cloud, host, own), undefined);
  t.is(networkDifferences(cloud, host, read + own)?.size, 0);
  const edited = networkDifferences(cloud, host, read.replace("=fast", "=slow"))!;
  t.regex([...edited.values()].join(), /-LACPTransmitRate=slow\n\+LACPTransmitRate=fast/);
});

const facts = (system: string, way = "planned 1"): ReturnType<typeof parseFacts> =>
  parseFacts(`@@ way\n${way}\n@@ firmware\nuefi\n@@ ports\neno1 b0:7b:25:00:01:a1 1 25000\neno2 b0:7b:25:00:01:a2 1 25000
@@ disk /dev/sda\nbytes 480000000000\npath /dev/disk/by-id/ata-X\npath ${SYSTEM}\n${system}
@@ disk /dev/nvme0n1\nbytes 3840000000000\npath ${OSD}\n@@ end`);

test("the installer refuses Ceph's disks under any name, and a network that works only in another way", (t) => {
  const cloud = site(INSTALLED);
  const refused = (...given: Parameters<typeof facts>): string =>
    objections(cloud, cloud.hosts[0]!, facts(...given)).join();
  t.is(refused("content ext4"), "");
  for (const system of ["content ceph_bluestore", "content ceph_volume", `part-path ${OSD}`])
    t.regex(refused(system), /belongs to Ceph/);
  t.regex(
    refused("", "port eno2"),
    /doesn't answer through bond0\.110, but through the port eno2 alone/,
  );
});

test("a disk needs no confirmation if it is empty, or has only an unfinished installation", (t) => {
  const host = site(INSTALLED).hosts[0]!;
  const asks = (system: string): boolean =>
    disksWithData(host, facts(system), (name) => name === "openstack-ha 1").length > 0;
  t.false(asks(""));
  t.false(asks("content gpt\npartition openstack-ha 1\npartition openstack-ha 1"));
  for (const system of [
    "content data",
    "content gpt\npartition openstack-ha 2",
    "content gpt\npartition openstack-ha 1\npartition ",
  ])
    t.true(asks(system));
});

test("inspect adds what an entry lacks, and keeps the rest", (t) => {
  t.deepEqual(missingOptions(site(INSTALLED).hosts[0]!, facts("")), []);
  const unknown = site({
    "hosts[0].install": { serial: "7XK2F31" },
    "hosts[0].disks": [],
    "inventory.nics.management.bond": ["port1", "port2"],
  });
  t.deepEqual(missingOptions(unknown.hosts[0]!, facts("")), [
    [["interfaces", "port1"], { mac: "b0:7b:25:00:01:a1" }],
    [["interfaces", "port2"], { mac: "b0:7b:25:00:01:a2" }],
    [["install", "disks"], [SYSTEM]],
    [["disks"], [OSD]],
  ]);
});

test("tar reads the archives that are made in memory", async (t) => {
  const input = await tar({
    "/etc/a": "ä".repeat(256),
    "/etc/ssh/key": { content: "", mode: 0o600 },
  });
  t.regex(
    execFileSync("tar", ["-tv"], { input, encoding: "utf8" }),
    /^-rw-r--r-- .* 512 .* etc\/a\n-rw------- .* 0 .* etc\/ssh\/key\n$/,
  );
  t.is(execFileSync("tar", ["-xO"], { input, encoding: "utf8" }), "ä".repeat(256));
});

test("support hides the stack's secrets in each spelling, and those of others by their look", (t) => {
  const redacted = redactor(["p@ss/w.rd+1234"]);
  for (const [text, secret] of [
    ["login p@ss/w.rd+1234 failed", "w.rd"],
    ["GET /?x=p%40ss%2Fw.rd%2B1234", "w.rd"],
    ["rabbit://nova:hunter22@10.0.0.1:5671,nova:hunter22@10.0.0.2/", "hunter22"],
    [`X-Auth-Token gAAAAA${"b".repeat(60)}`, "bbbb"],
    ['{"user": "ann", "password": "two words"}', "words"],
    ["{'adminPass': 'hunter22'}", "hunter22"],
    ["san_password: hunter22", "hunter22"],
    ["/vnc_lite.html?path=%3Ftoken%3D0b9d8e7a-1111", "0b9d8e7a"],
    [
      "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNz\n-----END OPENSSH PRIVATE KEY-----",
      "b3BlbnNz",
    ],
  ] as const)
    t.false(redacted(text).includes(secret), text);
  const plain = "ctl1 nova-compute: instance 0b9d8e7a on https://10.20.0.9:8774/v2.1 is ACTIVE";
  t.is(redacted(plain), plain);
});

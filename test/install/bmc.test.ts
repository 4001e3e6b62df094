import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { Draft } from "../../cli/operations/discover/draft";
import { askBmcs, bmcsAmong, pinned, proposeEmpty } from "../../cli/operations/discover/empty";
import { type Hardware, hasSerial, Redfish } from "../../cli/operations/install/bmc";
import { MediaServer, type Offer } from "../../cli/operations/install/serve";
import { redfishFacts } from "../../components/guards/precheck/bmcs";
import { scriptPath } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { optionsOf, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { temporaryFolder } from "../unit/support/runner";
import {
  Bmc,
  CERTIFICATE,
  FINGERPRINT,
  link,
  list,
  PASSWORD,
  type Quirks,
  SYSTEM,
  USER,
  UUID,
} from "./support/bmc";

// sushy and the server for media, against simulated BMCs of several makers. The suite vm-metal boots real machines.

const redfish = ({ port }: Bmc, password = PASSWORD, authority?: string): Redfish =>
  new Redfish(
    {
      address: "127.0.0.1",
      port,
      user: USER,
      ...(authority ? { authority } : { fingerprint: FINGERPRINT }),
    },
    password,
  );

function offered(t: ExecutionContext): Promise<Offer> {
  const file = path.join(temporaryFolder(t), "medium");
  fs.writeFileSync(file, "installer of node1");
  const server = new MediaServer();
  t.teardown(() => {
    server.close();
  });
  return server.offer(file, "127.0.0.1");
}

const MAKERS: Record<string, Quirks> = {
  "the standard, with media below the system": {},
  "iDRAC 9 with firmware 7, which ejects late": {
    maker: "Dell Inc.",
    firmware: "7.10.30.00",
    ejectsLate: 4,
  },
  "iDRAC 9 with firmware 5, which needs Dell's own call": {
    maker: "Dell Inc.",
    firmware: "5.10.50.00",
    mediaAt: "Managers",
    virtualCd: "Oem",
  },
  "iDRAC 10, which boots only from slot 1": {
    maker: "Dell Inc.",
    firmware: "1.20.25.00",
    virtualCd: "Oem",
    slots: { "2nd": "never boots", 1: "cd" },
  },
  "iLO, which is busy in its self-test and ejects only with a body": {
    maker: "HPE",
    mediaAt: "Managers",
    ejectNeedsBody: true,
    inSelfTest: 2,
  },
  "Supermicro, which boots UsbCd and forgets the boot mode": {
    maker: "Supermicro",
    mediaAt: "Managers",
    virtualCd: "UsbCd",
    withoutMode: "Legacy",
  },
  "Cisco, whose first drives refuse": {
    maker: "Cisco",
    mediaAt: "Managers",
    needsProtocol: true,
    slots: { a: "no action", b: "refuses", c: "not allowed", CD: "dvd" },
  },
  "Lenovo, which has no actions for media": { maker: "Lenovo", mediaAt: "Managers", patches: true },
  "AMI, which needs the mode with each boot source": {
    maker: "ASRockRack",
    withoutMode: "refused",
  },
};

for (const [name, quirks] of Object.entries(MAKERS))
  test(`a server boots the medium, then its disk: ${name}`, async (t) => {
    const bmc = await Bmc.start(t, quirks);
    // Left by an interrupted run.
    bmc.media.set(quirks.slots?.[1] ? "1" : "CD", "http://127.0.0.1:9/earlier.iso");
    await redfish(bmc).bootMedium((await offered(t)).url);
    await redfish(bmc).do("boot-disk");
    t.deepEqual(bmc.boots, ["installer", "disk"]);
    t.is(bmc.media.size, 0);
  });

test("a wrong password, account, certificate or address gets one error, and changes nothing", async (t) => {
  const bmc = await Bmc.start(t);
  const wrong = await t.throwsAsync(redfish(bmc, "another-password").identity());
  t.is(
    wrong.message,
    "BMC 127.0.0.1: the BMC refuses the account fence with this password. Fix: correct the account or its password",
  );
  const other = fs.readFileSync(path.join(__dirname, "../../tls/production.example.pem"), "utf8");
  await t.throwsAsync(redfish(bmc, PASSWORD, other).identity(), {
    message: /expected a certificate that inventory\.bmc\.authority has signed/,
  });
  t.like(await redfish(bmc, PASSWORD, CERTIFICATE).identity(), {
    serials: ["CZ20130A1B", UUID],
    isOn: true,
    noMedia: null,
  });
  await t.throwsAsync(
    new Redfish(
      { address: "127.0.0.1", port: 9, user: USER, fingerprint: FINGERPRINT },
      PASSWORD,
    ).identity(),
    { message: /expected an answer by Redfish, got none/ },
  );
  t.deepEqual(bmc.changes, []);
  const reader = await Bmc.start(t, { readOnly: true });
  await t.throwsAsync(redfish(reader).do("off"), {
    message: /the account fence may not do this: .* Fix: give it the role Administrator/,
  });
});

test("neither the installer nor the precheck gives a password to a BMC that isn't proven", async (t) => {
  const bmc = await Bmc.start(t);
  const cloud = parsedCloud(readStackFile("examples/three-servers.yaml"), "site");
  const at = { ...cloud.hosts[0]!.bmc!, address: "127.0.0.1", port: bmc.port, user: USER };
  const precheck = (more: object) => redfishFacts(cloud, { ...at, ...more }, PASSWORD);
  const other = { fingerprint: Array.from({ length: 32 }, () => "AB").join(":") };
  await t.throwsAsync(new Redfish(at, PASSWORD).identity(), { message: /not pinned/ });
  await t.throwsAsync(new Redfish({ ...at, ...other }, PASSWORD).identity(), {
    message: /expected the certificate of bmc\.fingerprint, got another\. Fix: .*host trust/,
  });
  for (const more of [{}, other]) t.like(await precheck(more), { untrusted: FINGERPRINT });
  const authority = fs.readFileSync(
    path.join(__dirname, "../../tls/production.example.pem"),
    "utf8",
  );
  t.truthy((await precheck({ authority })).problem);
  t.is(bmc.logins, 0);
  for (const more of [
    { fingerprint: FINGERPRINT },
    { authority: new X509Certificate(CERTIFICATE).toString() },
  ])
    t.like(await precheck(more), { powerOn: true, guid: UUID });
});

test("a redirect takes the password neither into clear text nor to another host", async (t) => {
  const logins: string[] = [];
  let location = "";
  const listen = async (server: http.Server): Promise<number> => {
    server.on("request", ({ headers }, response) => {
      if (headers.authorization) logins.push(headers.host!);
      response.writeHead(308, { location }).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => server.close());
    return (server.address() as AddressInfo).port;
  };
  const port = await listen(https.createServer({ cert: CERTIFICATE, key: CERTIFICATE }));
  const clear = await listen(http.createServer());
  const cloud = parsedCloud(readStackFile("examples/three-servers.yaml"), "site");
  const bmc = { ...cloud.hosts[0]!.bmc!, address: "127.0.0.1", port, fingerprint: FINGERPRINT };
  for (location of [`http://127.0.0.1:${clear}/`, `https://localhost:${port}/`]) {
    t.regex((await redfishFacts(cloud, bmc, PASSWORD)).problem!, /^expected /);
    await t.throwsAsync(new Redfish(bmc, PASSWORD).identity(), { message: /Fix: / });
  }
  t.deepEqual([...new Set(logins)], [`127.0.0.1:${port}`]);
});

test("the precheck names a wrong password and a BMC that doesn't answer", async (t) => {
  const { port } = await Bmc.start(t);
  const cloud = parsedCloud(readStackFile("examples/three-servers.yaml"), "site");
  const at = { address: "127.0.0.1", fingerprint: FINGERPRINT, port, user: USER };
  const bmc = { ...cloud.hosts[0]!.bmc!, ...at };
  t.deepEqual(await redfishFacts(cloud, bmc, "another-password"), {
    problem: "HTTP 401 Unauthorized",
    serials: [],
  });
  t.regex((await redfishFacts(cloud, { ...bmc, port: 9 }, PASSWORD)).problem!, /refused/);
});

test("without a licence or a drive, the error names --iso", async (t) => {
  const licence = /without the licence for it\. Fix: .* --iso/;
  t.regex((await redfish(await Bmc.start(t, { unlicensed: "list" })).identity()).noMedia!, licence);
  t.regex(
    (await redfish(await Bmc.start(t, { mediaAt: "nowhere" })).identity()).noMedia!,
    /offers none\. Fix: .*licence.* --iso/,
  );
  const ilo = await Bmc.start(t, { unlicensed: "insert", mediaAt: "Managers" });
  await t.throwsAsync(redfish(ilo).bootMedium((await offered(t)).url), { message: licence });
  t.deepEqual(ilo.boots, []);
});

test("only the BMC gets the medium, only at its path, and only until the offer ends", async (t) => {
  const offer = await offered(t);
  const status = (url: string, localAddress: string): Promise<number | undefined> =>
    new Promise((resolve) =>
      http.get(url, { localAddress, agent: false }, (response) => {
        resolve(response.resume().statusCode);
      }),
    );
  const part = async (range: string): Promise<[number, string]> => {
    const response = await fetch(offer.url, { headers: { range } });
    return [response.status, await response.text()];
  };
  t.deepEqual(await part("bytes=13-"), [206, "node1"]);
  t.deepEqual(await part("bytes=-5"), [206, "node1"]);
  t.deepEqual(await part("bytes=10-999"), [206, "of node1"]);
  t.deepEqual(await part("bytes=18-"), [416, ""]);
  t.is((await fetch(offer.url, { method: "HEAD" })).headers.get("content-length"), "18");
  t.is(await status(offer.url, "127.0.0.2"), 404);
  t.is(offer.stranger, "127.0.0.2");
  t.is(await status(offer.url.replace(/.\.iso/, "x.iso"), "127.0.0.1"), 404);
  offer.end();
  t.is(await status(offer.url, "127.0.0.1"), 404);
  t.throws(() => new MediaServer("bmc.example.org:80"), {
    message: /--serve: expected \[ADDRESS\]\[:PORT\]/,
  });
});

test("a serial number matches in any case, and a UUID in either order of its bytes", (t) => {
  t.true(hasSerial(["CZ20130A1B ", UUID], "cz20130a1b"));
  t.true(hasSerial(["44454C4C-4200-1035-8052-B4C04F564433"], UUID));
  t.false(hasSerial(["CZ20130A1B", UUID], "CZ20130A1"));
});

/** A Dell with a mirror of a RAID controller, two NVMe disks, a port without a link, and two with one. */
function dell(n: number): Quirks {
  const [ports, storage] = [`${SYSTEM}/EthernetInterfaces`, `${SYSTEM}/Storage`];
  const port = (
    id: string,
    last: string,
    LinkStatus: string,
    SpeedMbps: number,
  ): [string, object] => [
    `${ports}/${id}`,
    { MACAddress: `B0-7B-25-00-0${n}-${last}`, LinkStatus, SpeedMbps },
  ];
  const all = [
    port("Embedded.1", "01", "LinkDown", 0),
    port("Slot.1", "A1", "LinkUp", 25000),
    port("Slot.2", "A2", "LinkUp", 25000),
  ];
  const named = (
    DurableNameFormat: string,
    DurableName: string,
    CapacityBytes: number,
  ): object => ({ CapacityBytes, Identifiers: [{ DurableNameFormat, DurableName }] });
  const drives = ["m1", "m2", "n1", "n2"].map((id) => `${storage}/1/Drives/${id}`);
  return {
    maker: "Dell Inc.",
    system: {
      ...{ SKU: `7XK2F3${n}`, EthernetInterfaces: link(ports), Storage: link(storage) },
      ...{
        ProcessorSummary: { LogicalProcessorCount: 96 },
        MemorySummary: { TotalSystemMemoryGiB: 512 },
      },
    },
    pages: {
      [ports]: list(...all.map(([at]) => at)),
      ...Object.fromEntries(all),
      [storage]: list(`${storage}/1`),
      [`${storage}/1`]: { Drives: drives.map(link), Volumes: link(`${storage}/1/Volumes`) },
      [`${storage}/1/Volumes`]: list(`${storage}/1/Volumes/0`),
      [`${storage}/1/Volumes/0`]: {
        RAIDType: "RAID1",
        Links: { Drives: drives.slice(0, 2).map(link) },
        ...named("NAA", `6D09466000000${n}00ABCDEF0123456789`, 480e9),
      },
      ...Object.fromEntries(
        drives.map((at, i) => [
          at,
          named(i < 2 ? "NAA" : "EUI", `00:25:38:5B:01:40:0${n}:0${i}`, i < 2 ? 480e9 : 3840e9),
        ]),
      ),
    },
  };
}

async function discovered(t: ExecutionContext, quirks: readonly Quirks[]): Promise<Draft> {
  const bmcs = await Promise.all(quirks.map((each) => Bmc.start(t, each)));
  const targets = bmcs.map(
    ({ port }, i) =>
      `${i === 1 ? "https://" : ""}${USER}@127.0.0.1:${port}${i === 1 ? "/redfish/v1/" : ""}`,
  );
  const draft = new Draft();
  proposeEmpty(draft, await askBmcs(await pinned((await bmcsAmong(targets))!), PASSWORD));
  t.deepEqual(
    bmcs.flatMap(({ changes }) => changes),
    [],
  );
  return draft;
}

test.serial(
  "discovery gives a stack that is valid once the operator has added the networks",
  async (t) => {
    const draft = await discovered(t, [1, 2, 3].map(dell));
    const { firewall, networks, providerNetworks, vips } = readStackFile(
      "examples/three-servers.yaml",
    );
    const options = optionsOf(String(draft));
    t.throws(() => parsedCloud(options, "site"), { message: /networks/ });
    const inventory = {
      ...(options.inventory as object),
      nameservers: ["10.20.0.2"],
      nics: { management: { name: "bond0.110" }, storage: { name: "bond0.130" } },
    };
    t.like(
      parsedCloud({ ...options, firewall, inventory, networks, providerNetworks, vips }, "site")
        .hosts[1],
      {
        install: {
          serial: "7XK2F32",
          disks: ["/dev/disk/by-id/wwn-0x6d09466000000200abcdef0123456789"],
        },
        disks: [
          "/dev/disk/by-id/nvme-eui.0025385b01400202",
          "/dev/disk/by-id/nvme-eui.0025385b01400203",
        ],
        interfaces: {
          bond0: { bond: ["port1", "port2"] },
          port1: { mac: "b0:7b:25:00:02:a1" },
          port3: { mac: "b0:7b:25:00:02:01" },
        },
        bmc: { protocol: "redfish", user: USER, fingerprint: FINGERPRINT },
      },
    );
    t.truthy(options.controllerSize);
  },
);

test.serial("discovery waits for an iLO that collects its inventory", async (t) => {
  const bmc = await Bmc.start(t, { ...dell(1), notReady: { page: `${SYSTEM}/Storage`, times: 2 } });
  t.is((await redfish(bmc).hardware()).disks.length, 3);
});

test.serial("a BMC that stays unready leaves all disks open, and only those", async (t) => {
  const describe = async (page: string) => {
    const { port } = await Bmc.start(t, { ...dell(1), notReady: { page, times: Infinity } });
    const login = { url: `https://127.0.0.1:${port}`, user: USER, password: PASSWORD };
    const request = { fingerprint: FINGERPRINT, verb: "describe", hardware: true, seconds: 1 };
    const input = JSON.stringify({ ...login, ...request });
    return collect(scriptPath("install/redfish"), [], { input });
  };
  for (const page of ["Storage", "Storage/1/Volumes", "Storage/1/Drives/n2"]) {
    const { disks, ports } = JSON.parse((await describe(`${SYSTEM}/${page}`)).stdout) as Hardware;
    t.deepEqual([disks.length, ports.length], [0, 3], page);
  }
  t.regex((await describe(SYSTEM)).stderr, /^expected a BMC that is ready, .* Fix: try again/);
});

test.serial(
  "what a BMC doesn't tell is left to the installer, and a server can't be named twice",
  async (t) => {
    const draft = await discovered(t, [{ unlicensed: "list" }]);
    t.regex(new Map(draft.open).get("hosts[0].install.disks")!, /host inspect node1/);
    t.regex(new Map(draft.open).get("hosts[0].interfaces")!, /host inspect node1/);
    t.regex(new Map(draft.open).get("the BMC of node1")!, /licence/);
    await t.throwsAsync(discovered(t, [{}, {}]), {
      message: /a serial number or UUID that no other server has/,
    });
    const { port } = await Bmc.start(t);
    await t.throwsAsync(bmcsAmong([`127.0.0.1:${port}`, "127.0.0.1:9"]), {
      message: /127\.0\.0\.1:9 doesn't answer by Redfish/,
    });
    t.is(await bmcsAmong(["root@127.0.0.1:9"]), undefined);
  },
);

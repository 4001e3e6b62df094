import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { ExecutionContext } from "ava";

/** A BMC on loopback, and the server behind it. Each quirk is as strict as its source describes it (scripts/install/README.md). */

export const USER = "fence";
export const PASSWORD = "a-bmc's-password";
export const UUID = "4c4c4544-0042-3510-8052-b4c04f564433";

export interface Quirks {
  readonly maker?: string;
  readonly firmware?: string;
  readonly mediaAt?: "Managers" | "nowhere";
  /** By id. Default: one drive for CDs. */
  readonly slots?: Record<
    string,
    "floppy" | "cd" | "dvd" | "refuses" | "not allowed" | "no action" | "never boots"
  >;
  /** Media are changed by PATCH. */
  readonly patches?: true;
  /** So many requests to insert fail after an eject. */
  readonly ejectsLate?: number;
  readonly ejectNeedsBody?: true;
  readonly needsProtocol?: true;
  /** The boot source that is the virtual CD. Default Cd. */
  readonly virtualCd?: "UsbCd" | "Oem";
  /** What a change of the boot source without a mode does. */
  readonly withoutMode?: "refused" | "Legacy";
  /** So many changes of the boot source fail. */
  readonly inSelfTest?: number;
  /** So many requests for that page fail, as on an iLO that collects its inventory. */
  readonly notReady?: { readonly page: string; readonly times: number };
  readonly unlicensed?: "list" | "insert";
  readonly readOnly?: true;
  /** More pages, and more properties of the system. */
  readonly pages?: Record<string, object>;
  readonly system?: object;
}

type Answer = readonly [status: number, body?: object];
type Body = Record<string, unknown> & { Boot?: Record<string, string> };

export const SYSTEM = "/redfish/v1/Systems/1";
const MANAGER = "/redfish/v1/Managers/1";
const IMPORT = `${MANAGER}/Actions/Oem/EID_674_Manager.ImportSystemConfiguration`;
export const link = (path: string): object => ({ "@odata.id": path });
export const list = (...paths: string[]): object => ({ Name: "List", Members: paths.map(link) });

const refusal = (status: number, id: string, message: string, more = {}): Answer => [
  status,
  {
    error: {
      code: id,
      message,
      "@Message.ExtendedInfo": [{ MessageId: id, Message: message, Severity: "Warning", ...more }],
    },
  },
];

/** Its only trace is the id: it has no message or severity of its own. */
const NOT_READY = {
  code: "iLO.0.10.ExtendedInfo",
  message: "See the extended information.",
  "@Message.ExtendedInfo": [{ MessageId: "iLO.2.30.ResourceNotReadyRetry" }],
};

export const CERTIFICATE = execFileSync(
  "openssl",
  "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc -addext subjectAltName=IP:127.0.0.1 -keyout - -out -".split(
    " ",
  ),
  { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] },
);

export const FINGERPRINT = new X509Certificate(CERTIFICATE).fingerprint256;

export class Bmc {
  /** Requests that had a password. */
  logins = 0;
  power = "On";
  /** What the server has booted at each start: `disk`, `legacy`, or the first bytes of the medium. */
  readonly boots: string[] = [];
  /** Each request that is no GET. */
  readonly changes: string[] = [];
  readonly media = new Map<string, string>();
  port = 0;
  private boot: Record<string, string> = {
    BootSourceOverrideMode: "UEFI",
    BootSourceOverrideTarget: "None",
  };
  private ejecting = 0;
  private early = 0;
  private selfTest: number;

  private constructor(private readonly quirks: Quirks) {
    this.selfTest = quirks.inSelfTest ?? 0;
  }

  static async start(t: ExecutionContext, quirks: Quirks = {}): Promise<Bmc> {
    const bmc = new Bmc(quirks);
    const server = https.createServer(
      { cert: CERTIFICATE, key: CERTIFICATE },
      (request, response) => {
        void bmc
          .answer(request)
          .then(([status, body]) =>
            response
              .writeHead(status, { allow: quirks.patches ? "GET, PATCH" : "GET" })
              .end(body && JSON.stringify(body)),
          );
      },
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => server.close());
    bmc.port = (server.address() as AddressInfo).port;
    return bmc;
  }

  private get slots(): NonNullable<Quirks["slots"]> {
    return this.quirks.slots ?? { Floppy: "floppy", CD: "cd" };
  }

  private get mediaPath(): string {
    return `${this.quirks.mediaAt === "Managers" ? MANAGER : SYSTEM}/VirtualMedia`;
  }

  private async answer(request: IncomingMessage): Promise<Answer> {
    const { headers, method, url = "" } = request;
    const path = url.replace(/\/?(\?.*)?$/, "");
    if (headers.authorization) this.logins++;
    const sent = await text(request);
    if (
      path !== "/redfish/v1" &&
      headers.authorization !== `Basic ${Buffer.from(`${USER}:${PASSWORD}`).toString("base64")}`
    )
      return refusal(401, "Base.1.4.NoValidSession", "No valid session.");
    if (path.startsWith(this.mediaPath) && this.quirks.unlicensed === "list")
      return refusal(403, "SMC.1.0.OemLicenseNotPassed", "Not licensed to perform this request.");
    if (path === this.quirks.notReady?.page && this.early++ < this.quirks.notReady.times)
      return [400, { error: NOT_READY }];
    if (method === "GET") {
      const page = this.pages()[path];
      return page
        ? [200, { Id: path.split("/").at(-1), Name: "Page", "@odata.id": path, ...page }]
        : [404, {}];
    }
    this.changes.push(`${method!} ${path}`);
    if (this.quirks.readOnly)
      return refusal(403, "Base.1.4.InsufficientPrivilege", "Insufficient privileges.");
    const body = (sent ? JSON.parse(sent) : undefined) as Body | undefined;
    if (path === SYSTEM) return this.override(body!.Boot!);
    if (path.endsWith("Reset")) return this.reset(body!.ResetType);
    if (path !== IMPORT)
      return this.changeMedium(path.slice(this.mediaPath.length + 1).split("/")[0]!, body);
    if (String(body!.ImportBuffer).includes("VCD-DVD")) this.boot.BootSourceOverrideTarget = "Oem";
    return [200, {}];
  }

  private pages(): Record<string, object> {
    const {
      firmware = "1.0",
      maker = "Contoso",
      mediaAt,
      pages,
      patches,
      system,
      virtualCd,
    } = this.quirks;
    const media = (owner: Quirks["mediaAt"]): object =>
      mediaAt === owner ? { VirtualMedia: link(this.mediaPath) } : {};
    const slots = Object.entries(this.slots).map(([id, kind]): [string, object] => {
      const at = `${this.mediaPath}/${id}`;
      const actions = Object.fromEntries(
        ["Insert", "Eject"].map((verb) => [
          `#VirtualMedia.${verb}Media`,
          { target: `${at}/Actions/${verb}` },
        ]),
      );
      const MediaTypes = [
        kind === "floppy" ? "Floppy" : kind === "cd" || kind === "never boots" ? "CD" : "DVD",
      ];
      return [
        at,
        {
          MediaTypes,
          Inserted: this.media.has(id),
          Image: this.media.get(id) ?? null,
          ...(!patches && kind !== "no action" && { Actions: actions }),
        },
      ];
    });
    const targets = ["None", "Cd", "Hdd", ...(virtualCd === "UsbCd" ? [virtualCd] : [])];
    return {
      "/redfish/v1": { RedfishVersion: "1.11.0", Systems: link("/redfish/v1/Systems") },
      "/redfish/v1/Systems": list(SYSTEM),
      [SYSTEM]: {
        ...{
          Manufacturer: maker,
          Model: "R1",
          SerialNumber: "CZ20130A1B ",
          UUID,
          PowerState: this.power,
        },
        Boot: { ...this.boot, "BootSourceOverrideTarget@Redfish.AllowableValues": targets },
        Links: { ManagedBy: [link(MANAGER)] },
        Actions: {
          "#ComputerSystem.Reset": {
            target: `${SYSTEM}/Actions/Reset`,
            "ResetType@Redfish.AllowableValues": ["On", "ForceOff"],
          },
        },
        ...media(undefined),
        ...system,
      },
      [MANAGER]: {
        FirmwareVersion: firmware,
        Actions: { Oem: { "#OemManager.ImportSystemConfiguration": { target: IMPORT } } },
        ...media("Managers"),
      },
      [this.mediaPath]: list(...slots.map(([at]) => at)),
      ...Object.fromEntries(slots),
      ...pages,
    };
  }

  private override(boot: Record<string, string>): Answer {
    if (this.selfTest-- > 0)
      return refusal(
        400,
        "iLO.2.15.UnableToModifyDuringSystemPOST",
        "See the extended information.",
      );
    const { withoutMode } = this.quirks;
    if (!boot.BootSourceOverrideMode && withoutMode === "refused")
      return refusal(400, "Base.1.4.PropertyMissing", "BootSourceOverrideMode is required.");
    this.boot = {
      ...this.boot,
      ...(withoutMode === "Legacy" && { BootSourceOverrideMode: withoutMode }),
      ...boot,
    };
    return [204];
  }

  private async reset(type: unknown): Promise<Answer> {
    const wanted = type === "On" ? "On" : "Off";
    if (wanted === this.power)
      return refusal(409, "Base.1.4.NoOperation", "The server has this power state already.");
    this.power = wanted;
    if (wanted === "Off") return [204];
    const { BootSourceOverrideMode: mode, BootSourceOverrideTarget: target } = this.boot;
    const [, image] = [...this.media].find(([id]) => this.slots[id] !== "never boots") ?? [];
    if (mode !== "UEFI") this.boots.push("legacy");
    else if (!image || target !== (this.quirks.virtualCd ?? "Cd")) this.boots.push("disk");
    else {
      // As a BMC reads a medium: in pieces.
      const response = await fetch(image, { headers: { range: "bytes=0-8" } });
      this.boots.push(response.status === 206 ? await response.text() : `HTTP ${response.status}`);
    }
    this.boot.BootSourceOverrideTarget = "None";
    return [204];
  }

  private changeMedium(id: string, body: Body | undefined): Answer {
    const {
      ejectNeedsBody,
      ejectsLate = 0,
      maker,
      needsProtocol,
      patches,
      unlicensed,
    } = this.quirks;
    if (typeof body?.Image !== "string") {
      if (ejectNeedsBody && !body) return [415, {}];
      this.media.delete(id);
      this.ejecting = ejectsLate;
      return [204];
    }
    if (unlicensed)
      return refusal(400, "iLO.2.15.LicenseKeyRequired", "See the extended information.");
    if (this.slots[id] === "refuses")
      return refusal(400, "Base.1.4.GeneralError", "The slot is for the console.");
    if (this.slots[id] === "not allowed") return [405, {}];
    if (this.media.has(id) || this.ejecting-- > 0)
      return refusal(
        500,
        "IDRAC.2.8.VRM0012",
        "The Virtual Media image server is already connected.",
      );
    if (needsProtocol && !body.TransferProtocolType)
      return refusal(400, "Base.1.4.ActionParameterMissing", "A parameter is missing.", {
        RelatedProperties: ["#/TransferProtocolType"],
      });
    if (maker === "Supermicro" && ("Inserted" in body || "WriteProtected" in body))
      return refusal(400, "Base.1.4.PropertyNotWritable", "Read only.");
    if (!body.Image.endsWith(".iso"))
      return refusal(400, "Base.1.4.GeneralError", "This is no image of a CD.");
    if (!patches || body.Inserted) this.media.set(id, body.Image);
    return [204];
  }
}

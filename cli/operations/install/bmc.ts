import type { Bmc } from "../../../components/config";
import { stretched } from "../../../components/core/time";
import { redfishUrl } from "../../../components/core/url";
import { guidForms } from "../../../components/guards/precheck/judge";
import { scriptPath } from "../../../components/util/paths";
import { collect } from "../../../components/util/process";
import { printable } from "../../../components/util/text";

/** A server's BMC, through scripts/install/bmc.py. */

export interface Identity {
  /** The one on its label first, and its UUID last. */
  readonly serials: readonly string[];
  readonly model: string;
  readonly isOn: boolean;
  /** Why it can't boot a medium. */
  readonly noMedia: string | null;
}

/** Zero where it is not known. */
export interface Hardware {
  readonly processors: number;
  readonly memoryGiB: number;
  readonly ports: readonly {
    readonly mac: string;
    readonly label: string;
    readonly hasLink: boolean | null;
    readonly megabits: number;
  }[];
  readonly disks: readonly {
    readonly path: string | null;
    readonly bytes: number;
    readonly label: string;
    /** What is on it. A BMC doesn't know. */
    readonly content?: readonly string[];
  }[];
}

/** For the power to change, or a busy BMC to take a command. A self-test can last that long. */
const POWER_SECONDS = 300;

export class Redfish {
  constructor(
    readonly bmc: Pick<Bmc, "address" | "authority" | "fingerprint" | "port" | "user">,
    private readonly password: string,
  ) {}

  identity(): Promise<Identity> {
    return this.ask({ verb: "describe" });
  }

  hardware(): Promise<Hardware & Identity> {
    return this.ask({ verb: "describe", hardware: true });
  }

  bootMedium(image: string): Promise<unknown> {
    return this.ask({ verb: "boot-medium", image });
  }

  /** Each of them leaves no medium inserted. */
  do(verb: "boot-disk" | "eject" | "off"): Promise<unknown> {
    return this.ask({ verb });
  }

  private async ask<T>(request: object): Promise<T> {
    const { address, authority, fingerprint, port, user } = this.bmc;
    if (!authority && !fingerprint)
      throw new Error(`BMC ${address}: its certificate is not pinned. Fix: ./cloud host trust`);
    const seconds = stretched(POWER_SECONDS);
    const login = { url: redfishUrl(address, port), user, password: this.password, authority };
    const { status, stdout, stderr } = await collect(scriptPath("install/redfish"), [], {
      input: JSON.stringify({ ...login, fingerprint, ...request, seconds }),
      timeout: 6000 * seconds,
    });
    if (status === 0) return JSON.parse(stdout) as T;
    const said = stderr.trim().split("\n").at(-1) ?? "";
    throw new Error(
      `BMC ${address}: ${printable(said) || "no end of its answer. Fix: reset the BMC"}`,
    );
  }
}

/** Whether one of these is that serial number or UUID, in any spelling. */
export function hasSerial(serials: readonly string[], wanted: string): boolean {
  const forms = (text: string): string[] =>
    /^[\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}$/i.test(text)
      ? guidForms(text)
      : [text.toLowerCase()];
  return serials.some((each) => forms(each.trim()).includes(forms(wanted)[0]!));
}

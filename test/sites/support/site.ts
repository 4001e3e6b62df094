import * as fs from "node:fs";
import { parse, stringify } from "yaml";
import { type Json, OpenStack } from "../../../components/access/openstack";
import { onHost } from "../../../components/access/ssh";
import { initialState } from "../../cloud/support/machine";
import { Scratch } from "../../cloud/support/scratch";
import { type Options, set, stackFileText } from "../../fixtures/config/fixtures";
import { type Lab, openLab } from "../../support/lab";

/** A lab in the shape of a site. */
export class Site extends Scratch {
  private opened: Lab | undefined;

  constructor(stack: string, options: Options) {
    super(stack, stackFileText(options));
    if (!this.isKept) initialState(stack);
  }

  get lab(): Lab {
    return (this.opened ??= openLab(this.stack));
  }

  change(changes: Options): void {
    const file = parse(fs.readFileSync(this.config, "utf8")) as { config: Options };
    for (const [option, value] of Object.entries(changes))
      set(file.config, `openstack-ha:${option}`, value);
    fs.writeFileSync(this.config, stringify(file));
    this.opened = undefined;
  }

  up(changes: Options = {}): Promise<number | null> {
    this.change(changes);
    return this.cloud("up", "--yes", "--skip-first-server", "--", "--skip-preview");
  }

  admin(): Promise<OpenStack> {
    return OpenStack.admin(this.lab.outputs);
  }

  async on(name: string, command: string, input = ""): Promise<string> {
    const host = this.lab.cloud.hosts.find((each) => each.name === name)!;
    return (await onHost(this.stack, host, command, { input, limitSeconds: 300 })).trim();
  }
}

export async function hostOf(api: OpenStack, { id }: { readonly id: string }): Promise<string> {
  return (await api.get<Json>("compute", `/servers/${id}`, "server"))[
    "OS-EXT-SRV-ATTR:host"
  ] as string;
}

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";

/** An empty folder outside the checkout, with a state and a passphrase of its own, as a site begins. */
export class Site {
  readonly outside = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-site-"));
  readonly folder = path.join(this.outside, "my-cloud");

  constructor() {
    fs.mkdirSync(this.folder);
  }

  /** The path of the package's tarball. */
  pack(): string {
    const pack = ["pack", "--silent", "--pack-destination", this.outside];
    return path.join(this.outside, execFileSync("npm", pack, { cwd: PACKAGE }).toString().trim());
  }

  /** Runs what a person types. */
  async attempt(line: string, show = false) {
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_|STACK$|PULUMI_(STACK|CONFIG_|ACCESS_))/.test(name),
    );
    const { status, stdout, stderr } = await collect("bash", ["-ec", line], {
      cwd: this.folder,
      env: {
        ...Object.fromEntries(inherited),
        XDG_STATE_HOME: path.join(this.outside, "state"),
        PULUMI_BACKEND_URL: `file://${this.outside}`,
      },
      onOutput: show ? (data) => process.stderr.write(data) : undefined,
    });
    return { status, stdout, said: stdout + stderr };
  }

  /** What it prints. @throws Error if it fails. */
  async run(line: string, show = false): Promise<string> {
    const { status, stdout, said } = await this.attempt(line, show);
    if (status !== 0)
      throw new Error(`${line} ended with ${String(status)}:\n${said.slice(-6000)}`);
    return stdout;
  }

  read(file: string): string {
    return fs.readFileSync(path.join(this.folder, file), "utf8");
  }

  write(file: string, text: string): void {
    fs.writeFileSync(path.join(this.folder, file), text);
  }

  remove(): void {
    fs.rmSync(this.outside, { recursive: true });
  }
}

/** The program under a heading of docs/package.md. */
export function programOfGuide(heading: string): string {
  const guide = fs.readFileSync(path.join(PACKAGE, "docs/package.md"), "utf8");
  return new RegExp(`^## ${heading}\n[^]*?\`\`\`ts\n([^]*?)\`\`\``, "m").exec(guide)![1]!;
}

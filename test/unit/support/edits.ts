import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import fc from "fast-check";
import { parse, stringify } from "yaml";
import { type Cloud, ConfigError, parseSource, withFiles } from "../../../components/config";
import { withoutSecretOptions } from "../../../components/config/secret-options";
import { type State, stateOf } from "../../../components/core/state";
import { firstValues } from "../../../components/guards/first-values";
import { changeRefusals } from "../../../components/guards/verdict";
import { BUILT_IN } from "../../../components/services";
import { readRecording, type Recording, STACK, STACK_FILE } from "../../engine/released/site";
import { type Options, optionsOf, project } from "../../fixtures/config/fixtures";

/** A recorded cloud, and what the guards say of an edit of its stack file. */
export class Recorded {
  readonly recording: Recording;
  readonly state: State;
  /** With one value on each line. */
  readonly lines: readonly string[];
  private readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-edits-"));

  constructor(readonly name: string) {
    this.recording = readRecording(name);
    const { files, state } = this.recording;
    this.state = stateOf(state.deployment.resources);
    const text = stringify(parse(files[STACK_FILE]!), { compat: "yaml-1.1", lineWidth: 0 });
    this.lines = text.trimEnd().split("\n");
    for (const [file, content] of Object.entries(files))
      fs.writeFileSync(path.join(this.folder, file), content);
    process.once("exit", () => {
      fs.rmSync(this.folder, { recursive: true });
    });
  }

  get options(): Options {
    return withoutSecretOptions(optionsOf(this.lines.join("\n")));
  }

  cloud(options: Options): Cloud {
    const source = withFiles(BUILT_IN, options, this.folder);
    const values = firstValues(this.state, source.raw);
    return parseSource({ ...source, firstValues: values }, { project, stack: STACK });
  }

  refusals(options: Options): readonly string[] {
    try {
      return changeRefusals(this.cloud(options), this.state);
    } catch (error) {
      if (error instanceof ConfigError) return error.lines;
      throw error;
    }
  }

  /** The options of the edited file. Undefined if they are refused. */
  accepted(text: string): Options | undefined {
    let options: Options;
    try {
      options = withoutSecretOptions(optionsOf(text));
    } catch {
      // It is no YAML.
      return undefined;
    }
    return this.refusals(options).length === 0 ? options : undefined;
  }

  /** Stack files in which one line of the options is deleted or altered. */
  edits(): fc.Arbitrary<{ readonly edit: string; readonly text: string }> {
    const { lines } = this;
    const places = [...lines.keys()].filter((i) => !/secure|encryptionsalt/.test(lines[i]!));
    return fc.tuple(fc.constantFrom(...places), fc.constantFrom(...SLIPS)).map(([i, slip]) => {
      const line = slip(lines[i]!);
      return { edit: `${lines[i]!} => ${line}`, text: `${lines.with(i, line).join("\n")}\n` };
    });
  }
}

const SLIPS: readonly ((line: string) => string)[] = [
  () => "",
  () => "",
  (line) => line.replace(/\d+(?=\D*$)/, (number) => String(Number(number) + 1)),
  (line) => line.replace(/\d+/, (number) => String(Math.floor(Number(number) / 2))),
  (line) => line.replace(/(?<=\.)\d+(?=\.0\/)/, "77"),
  (line) => line.replace(/true|false/, (flag) => String(flag === "false")),
  (line) => line.replace(/\w$/, "x"),
  (line) => line.replace(/(?<=: )\w+$/, "lab"),
];

import type { Cloud, Source, StackSecrets } from "../../components/config";
import type { StackFile } from "../../components/config/stack-file";
import type { Path } from "../../components/config/tree";
import type { Outputs } from "../../components/core/outputs";
import type { ResourceState, State } from "../../components/core/state";
import { type KnownHost, knownHosts } from "../../components/guards/host-life";
import { unlock } from "./backend";
import { cloudBeforeTls, stackCloud, stackSource } from "./stack";
import { type Edit, planEdit, planHostEdit, writeOption } from "./stack-edit";
import { openStackFile, programArguments } from "./stack-file";
import * as state from "./state";

/**
 * The stack that a command works on: its options, its secrets and its state. Each call reads them again, because commands change them.
 * Options and states from before 0.5.0 are refused.
 */
export class Stack {
  constructor(readonly name: string) {}

  /** For code that has only the cloud. */
  static of({ stack }: Pick<Cloud, "stack">): Stack {
    return new Stack(stack);
  }

  /** Its program passes the options as arguments. */
  get isInCode(): boolean {
    return programArguments.has(this.name);
  }

  /** As it is written, with its mistakes. */
  file(): StackFile {
    return openStackFile(this.name);
  }

  /** The options without secrets, not checked yet. */
  source(): Source {
    return stackSource(this.name);
  }

  cloud(): Cloud {
    return stackCloud(this.name);
  }

  /** While `tls.certificate` doesn't exist yet, with the name that it will have. */
  cloudBeforeTls(): { cloud: Cloud; name: string } {
    return cloudBeforeTls(this.name);
  }

  /** In clear text. */
  secrets(): StackSecrets {
    return state.stackSecrets(this.name);
  }

  /** @throws Error if they are not the deployed cloud's. */
  checkedSecrets(deployed: State): StackSecrets {
    return state.checkedSecrets(this.name, deployed);
  }

  /** Undefined if Pulumi's backend has no such stack. */
  findState(): State | undefined {
    return state.findState(this.name);
  }

  /** Empty for a new stack. Afterwards Pulumi can read and preview the stack, and creates nothing by that. */
  viewState(): State {
    return state.viewState(this.name);
  }

  /** The same with its hosts, after freeing the stack of what a killed Pulumi left. */
  async lastUpdate(): Promise<State & { readonly known: readonly KnownHost[] }> {
    await unlock(this.name);
    const last = this.viewState();
    return { ...last, known: knownHosts(last.resources) };
  }

  /** The cloud's resources, secrets in clear text. */
  applied(): ResourceState[] {
    return state.stackState(this.name);
  }

  /** Secrets in clear text. */
  outputs(): Outputs {
    return state.stackOutputs(this.name);
  }

  /** Gives a new cloud its seed. @throws Error if the file has lost the seed of a cloud. */
  ensureSeed(deployed: State): void {
    state.ensureSeed(this.name, deployed);
  }

  /** Writes nothing. @param value Undefined removes the option. */
  planEdit(option: Path, value: unknown): Edit {
    return planEdit(this.name, option, value);
  }

  planHostEdit(host: string, option: Path | string, value: unknown): Edit {
    return planHostEdit(this.name, host, option, value);
  }

  /** Sets an option, or says how if the program has it as an argument. */
  writeOption(option: readonly string[], value: string | number | boolean): void {
    writeOption(this.name, option, value);
  }
}

import { parse } from "yaml";
import { isMap, type Options, valueAt } from "../../components/config/tree";
import { NAMESPACE } from "../../components/util/paths";
import type { Draft } from "../operations/discover/draft";
import type { Found, Settings } from "./settings";

/** Writes options, and records the inputs that they are from. */
export type Writer = Pick<Draft, "ask" | "askLike" | "doubt" | "set" | "take">;

/**
 * What the site's inputs have become. An input is a setting, `[GROUP]`, `config/FILE` or `config/FILE SECTION.OPTION`.
 * The only way to take one is to write an option from it, so the report can't claim what the stack file lacks.
 */
export class Ledger {
  /** Inputs that a mark is about. */
  readonly marked = new Set<string>();
  private readonly written = new Map<string, Set<string>>();
  private readonly sources = new Map<string, ReadonlySet<string>>();

  constructor(
    private readonly draft: Draft,
    private readonly settings: Settings,
  ) {}

  from(...named: readonly (string | Found<unknown>)[]): Writer {
    const { draft, settings } = this;
    const inputs = named
      .flatMap((each) => (typeof each === "string" ? each : each.from))
      .flatMap((name) => [
        ...this.sources.getOrInsertComputed(name, () => settings.sourcesOf(name)),
      ]);
    const record = (option: string, value?: unknown): void => {
      for (const input of inputs)
        if (value === undefined || value === null) this.marked.add(input);
        else this.written.getOrInsert(input, new Set()).add(option);
    };
    return {
      set(option, value, comment) {
        draft.set(option, value, comment);
        record(option, value);
      },
      take(option, value, question) {
        draft.take(option, value, question);
        record(option, value);
      },
      ask(option, value, question) {
        draft.ask(option, value, question);
        record(option, value);
      },
      askLike(option, example, question) {
        draft.askLike(option, example, question);
        record(option);
      },
      doubt(option, question) {
        draft.doubt(option, question);
        record(option);
      },
    };
  }

  /** The stack file's options as they are now, without the namespace. */
  options(): Options {
    const { config } = parse(String(this.draft)) as { config: unknown };
    return Object.fromEntries(
      Object.entries(isMap(config) ? config : {}).map(([key, value]) => [
        key.slice(NAMESPACE.length + 1),
        value,
      ]),
    );
  }

  /** By input, the options that it wrote and that the stack file still has. */
  taken(options: Options): Map<string, string[]> {
    const has = (option: string): boolean => (valueAt(options, option.split(".")) ?? null) !== null;
    return new Map(
      [...this.written]
        .map(([input, own]): [string, string[]] => [input, [...own].filter(has)])
        .filter(([input, own]) => own.length > 0 && !this.settings.unknown.has(input)),
    );
  }
}

import type { Counts } from "../../results/results";

/** One report in TAP from those of several runs of AVA. */
export class Tap {
  readonly total = { passed: 0, failed: 0, skipped: 0 };

  constructor(private readonly print: (line: string) => void) {
    print("TAP version 13");
  }

  private get count(): number {
    return this.total.passed + this.total.failed + this.total.skipped;
  }

  fail(name: string, title: string): void {
    this.total.failed++;
    this.print(`not ok ${this.count} - ${name} › ${title}`);
  }

  /** Passes a scenario's lines on as they come. A run without a test has failed, and so has one that ends badly. */
  async add(
    name: string,
    lines: AsyncIterable<string> | Iterable<string>,
    endsWell: Promise<boolean>,
  ): Promise<Counts> {
    const before = { ...this.total };
    for await (const line of lines) {
      const [, not, title] = /^(not )?ok \d+ - (.*)/.exec(line) ?? [];
      if (title === undefined) {
        if (!/^(TAP version|1\.\.|# (tests|pass|fail|skip) \d+$|$)/.test(line)) this.print(line);
      } else if (not) this.fail(name, title);
      else {
        this.total[title.endsWith("# SKIP") ? "skipped" : "passed"]++;
        this.print(`ok ${this.count} - ${name} › ${title}`);
      }
    }
    const since = (key: keyof Counts): number => this.total[key] - before[key];
    if (!((await endsWell) && since("passed") > 0) && since("failed") === 0)
      this.fail(name, "its tests run to their end");
    return { passed: since("passed"), failed: since("failed"), skipped: since("skipped") };
  }

  end(): void {
    const { failed, passed, skipped } = this.total;
    this.print(
      `1..${this.count}\n# tests ${this.count}\n# pass ${passed}\n# skip ${skipped}\n# fail ${failed}`,
    );
  }
}

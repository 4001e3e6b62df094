import test from "ava";
import fc from "fast-check";
import { Journal } from "../../components/core/journal";
import { CLOUD, type Inputs } from "../../components/core/state";

/** One step, its host, and Pulumi's rule: run it if its inputs differ from those of its last success. */
class Model {
  host = "";
  private inputs: Inputs | undefined;
  private journal: object | undefined;

  /** Returns whether the step was due. */
  up(stdin: string, end: "before the step" | "in the step" | "success"): boolean {
    const journal = new Journal({
      pending: [],
      resources: [
        { urn: "::cloud", type: CLOUD, outputs: { journal: this.journal } },
        ...(this.inputs ? [{ urn: "::step", type: "step", inputs: this.inputs }] : []),
      ],
    });
    const inputs = { stdin, ...journal.enter("step", "runner", stdin) };
    this.journal = journal.entries;
    if (JSON.stringify(inputs) === JSON.stringify(this.inputs)) return false;
    if (end === "in the step") this.host = `half of ${stdin}`;
    if (end === "success") [this.host, this.inputs] = [stdin, inputs];
    return true;
  }
}

test("after any series of broken updates, one that succeeds leaves the host as planned, and the next does nothing", async (t) => {
  const document = fc.constantFrom("a", "b", "c");
  const updates = fc.array(
    fc.tuple(document, fc.constantFrom("before the step", "in the step", "success")),
  );
  await fc.assert(
    fc.property(updates, document, (earlier, last) => {
      const model = new Model();
      for (const [stdin, end] of earlier) model.up(stdin, end);
      model.up(last, "success");
      t.is(model.host, last);
      t.false(model.up(last, "success"));
    }),
    { numRuns: 2000, seed: 1 },
  );
});

test("a step that was cut off before there was a journal runs again", (t) => {
  const resource = { urn: "::step", type: "step", inputs: { stdin: "a" } };
  const entered = (pending: { type: string; resource: typeof resource }[]) =>
    new Journal({ resources: [resource], pending }).enter("step", "runner", "a");
  t.deepEqual(entered([]), {});
  t.regex(entered([{ type: "updating", resource }]).update!, /^runner # run 2/);
});

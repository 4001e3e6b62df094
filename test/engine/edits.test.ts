import test from "ava";
import fc from "fast-check";
import { isDeepStrictEqual } from "node:util";
import { pulumi } from "../../components/core/pulumi";
import { IN_PLACE } from "../../components/guards/changes/data";
import { isRefusal } from "../../components/guards/messages";
import { Recorded } from "../unit/support/edits";
import { losses, preview } from "./released/judge";
import { RENEWED } from "./released/last";
import { type Recording, STACK_FILE } from "./released/site";

// Careless edits under plain Pulumi, against recorded states. test/unit/changes.test.ts tries hundreds without the engine.

const withText = ({ recording }: Recorded, text: string): Recording => ({
  ...recording,
  files: { ...recording.files, [STACK_FILE]: text },
});

/** Each takes a preview. `EDITS=20` tries more. */
const EDITS = Number(process.env.EDITS ?? 1);

for (const name of ["inventory", "libvirt", "lab", "init"])
  test.serial(
    `an edit of ${name} that the options' guards accept is refused later, or loses nothing`,
    async (t) => {
      const recorded = new Recorded(`d0b33afd-${name}`);
      const before = recorded.cloud(recorded.options);
      const accepted = recorded.edits().filter(({ text }) => {
        const options = recorded.accepted(text);
        return options !== undefined && !isDeepStrictEqual(recorded.cloud(options), before);
      });
      for (const { edit, text } of await fc.sample(accepted, { seed: 112, numRuns: EDITS })) {
        const found = await preview(withText(recorded, text)).then(losses, (error: unknown) => {
          const { message } = error as Error;
          if (!isRefusal(message) && !message.includes(". Fix: ")) throw error;
          return [];
        });
        t.log(edit);
        // Pulumi replaces a flavor, and an edit may change an output.
        t.deepEqual(
          found.filter((line) => !/^output\.| content-flavor-/.test(line) && !RENEWED.test(line)),
          [],
          edit,
        );
      }
    },
  );

test.serial(
  "a state without the record of its options keeps its machines when the backend is lost",
  async (t) => {
    const recorded = new Recorded("58e6c2a-libvirt");
    const text = recorded.lines.join("\n").replace("backend: libvirt", "backend: lab");
    await t.throwsAsync(preview(withText(recorded, text)), {
      message: /the plan would delete libvirt-store-ctl1, which holds data/,
    });
  },
);

test("the inputs that count as changed in place replace nothing", (t) => {
  const { resources } = JSON.parse(pulumi(["package", "get-schema", "openstack"])) as {
    resources: Record<string, { inputProperties: Record<string, Record<string, unknown>> }>;
  };
  for (const [type, inputs] of Object.entries(IN_PLACE))
    for (const input of type.startsWith("openstack:") ? inputs : [])
      t.falsy(resources[type]!.inputProperties[input]!.willReplaceOnChanges, `${type} ${input}`);
});

import test from "ava";
import { five } from "./support/clouds";
import { type Document, inspect, planOf } from "./support/plan";
import { filesOf } from "./support/rendered";

test("a host gets the secrets of its jobs", async (t) => {
  const plan = await planOf(five.options, { stack: five.stack });
  for (const { content, host, path } of filesOf(plan)) {
    if (!path.endsWith("/work.json")) continue;
    const input = inspect(plan.named(`base-secrets-${host}`).inputs.stdin).value as string;
    const store = JSON.parse(input) as Record<string, { version: number }>;
    for (const { secrets = {} } of [JSON.parse(content) as Document | Document[]].flat())
      for (const [name, version] of Object.entries(secrets))
        t.is(store[name]?.version, version, `${host}: ${name} for ${path}`);
  }
});

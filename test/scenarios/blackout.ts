import test from "ava";
import { power, printed, seconds } from "../support/lab";
import { site, sql, untilRecovered } from "./support/lab";

// All hosts lose power at once.

test.serial("all hosts lose power at once: the cloud comes back, with its data", async (t) => {
  await sql("CREATE OR REPLACE DATABASE lost; CREATE TABLE lost.row (id INT PRIMARY KEY)");
  await sql("INSERT INTO lost.row VALUES (42)");
  const { lab } = site;
  for (const host of lab.cloud.hosts) await power(lab, "off", host.name);
  const began = Date.now();
  await printed("lab resume");
  await untilRecovered();
  t.log(`healthy after ${seconds(Date.now() - began)} s`);
  t.is(await sql("SELECT id FROM lost.row; DROP DATABASE lost"), "42");
});

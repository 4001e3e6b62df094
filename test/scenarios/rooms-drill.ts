import * as fs from "node:fs";
import test from "ava";
import { site } from "./support/lab";

// The drill of a cloud in two rooms.

test.serial("the drill cuts the link, and switches off each room", async (t) => {
  const status = await site.cloud(
    "drill",
    "link,room",
    "--yes",
    "--with-tenants",
    "--output",
    "rooms.md",
  );
  const page = fs.readFileSync("rooms.md", "utf8");
  t.log(page);
  t.is(page.match(/^\| (?:Cut the link|Switch off) .*? \| passed \|/gm)?.length, 3);
  t.is(status, 0);
});

import test from "ava";
import { asCsv, asJson, asTable, usageOf } from "../../cli/operations/usage/report";
import { spanOf } from "../../cli/operations/usage/span";

const NOW = new Date("2027-03-15T10:00:00Z");
const span = (given: { from?: string; to?: string }) =>
  Object.values(spanOf(given, NOW)).map((time: Date) => time.toISOString().slice(0, 16));

test("the last day counts whole, a time is exact, and the future has no hours", (t) => {
  const january = ["2027-01-01T00:00", "2027-02-01T00:00"];
  t.deepEqual(span({ from: "2027-01-01", to: "2027-01-31" }), january);
  t.deepEqual(span({ from: " 2027/1/1", to: "2027-02-01 01:00+0100" }), january);
  t.deepEqual(span({ from: "2027-01-01T00:00:00.000Z", to: "2027-02-01 0:00 UTC" }), january);
  t.deepEqual(span({ to: "2027-01-31" }), january);
  t.deepEqual(span({}), ["2027-03-01T00:00", "2027-03-15T10:00"]);
  t.deepEqual(span({ from: "2027-03-15", to: "2027-03-31" })[1], "2027-03-15T10:00");
});

test("a date that is none or ambiguous is refused with its flag", (t) => {
  for (const to of ["2027-02-30", "01/02/2027", "2027-01", "yesterday", "", "2027-01-01T25:00"])
    t.throws(() => span({ to }), { message: /^--to: expected a date, got ".*"\. Fix: / });
  t.throws(() => span({ from: "2027-02-02", to: "2027-01-01" }), { message: /Fix: swap/ });
  t.throws(() => span({ from: "2028-01-01" }), { message: /Fix: choose an earlier one/ });
});

const MEASURES = [
  { name: "vcpuHours", title: "vCPU hours" },
  { name: "addressHours", title: "address hours" },
];
const ID = "a".repeat(32);
const hex = (text: string) => Buffer.from(text).toString("hex");
const usage = (name: string) =>
  usageOf(spanOf({}, NOW), MEASURES, [
    "2027-01-01 08:00:00\t0",
    [ID, hex("Default"), hex(name), "vcpuHours", "1.23456"].join("\t"),
  ]);

test("a project's name stays text in a spreadsheet, and exact in JSON", (t) => {
  const cells = {
    "Köln, Lab 2": '"Köln, Lab 2"',
    '=HYPERLINK("x")': `"'=HYPERLINK(""x"")"`,
    "+1": `"'+1"`,
    "@a": `"'@a"`,
    "\t-2": `"' -2"`,
    "007": `"'007"`,
    "2027-01": `"'2027-01"`,
    "March-1": `"'March-1"`,
    TRUE: `"'TRUE"`,
    "a;=1+1": `"a;'=1+1"`,
    "a\n=1": '"a =1"',
  };
  for (const [name, cell] of Object.entries(cells)) {
    t.deepEqual(asCsv(usage(name)).split("\n"), [
      "id,domain,name,vcpuHours,addressHours",
      `${ID},"Default",${cell},1.2346,0`,
    ]);
    t.like(JSON.parse(asJson(usage(name))), { projects: [{ name, vcpuHours: 1.2346 }] });
  }
});

test("the table names its time, and no name controls the terminal", (t) => {
  t.deepEqual(asTable(usage("a\u001b[2J")).split("\n"), [
    "Usage from 2027-03-01 00:00 UTC to 2027-03-15 10:00 UTC",
    "",
    "project  domain   vCPU hours  address hours  id",
    `-------  -------  ----------  -------------  ${"-".repeat(32)}`,
    `a [2J    Default        1.23           0.00  ${ID}`,
    "all                     1.23           0.00",
  ]);
});

/** Numbers with a unit, such as `8G` for `bufferPoolMiB`. An option's name ends with its unit. */

interface Unit {
  readonly written: RegExp;
  readonly option?: RegExp;
  readonly size: number;
}

const QUANTITIES: readonly (readonly Unit[])[] = [
  // Powers of 1024 also for GB, as in OpenStack and MariaDB.
  [
    { written: /^ki?b?$/, size: 2 ** 10 },
    { written: /^mi?b?$/, size: 2 ** 20, option: /MiB$/ },
    { written: /^gi?b?$/, size: 2 ** 30, option: /GiB$|^gigabytes$/ },
    { written: /^ti?b?$/, size: 2 ** 40 },
  ],
  [
    { written: /^ms$/, size: 1, option: /Ms$|^token$/ },
    { written: /^(?:s|sec|seconds?)$/, size: 1000, option: /Seconds$/ },
    { written: /^(?:m|min|minutes?)$/, size: 60_000, option: /Minutes$/ },
    { written: /^(?:h|hours?)$/, size: 3_600_000, option: /Hours$/ },
    { written: /^(?:d|days?)$/, size: 86_400_000, option: /Days$/ },
    { written: /^(?:w|weeks?)$/, size: 604_800_000, option: /Weeks$/ },
  ],
  [{ written: /^%$/, size: 1, option: /Percent$/ }],
];

/** The number in the option's own unit. Undefined if the text is no number, or its unit doesn't fit. */
export function amountFor(option: string, text: string): number | undefined {
  const [, amount, unit] = /^([-+]?\d+(?:\.\d+)?)\s*([a-z%]*)$/.exec(text.toLowerCase()) ?? [];
  if (amount === undefined) return undefined;
  if (!unit) return Number(amount);
  for (const units of QUANTITIES) {
    const from = units.find(({ written }) => written.test(unit));
    const to = units.find((each) => each.option?.test(option));
    // In binary, 1.1 * 3600 is not quite 3960.
    if (from && to) return Number(((Number(amount) * from.size) / to.size).toPrecision(15));
  }
  return undefined;
}

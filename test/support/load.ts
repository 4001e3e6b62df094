/** What a change may cost the clients of the APIs. Pure. */

export const APIS = ["compute", "identity", "image", "network", "volumev3"] as const;
export type Api = (typeof APIS)[number];

export interface Answer {
  readonly api: Api;
  /** When the request was sent, in milliseconds since the epoch. */
  readonly sent: number;
  readonly failure?: string;
}

/** The longest outage of each API, in seconds. No request to another API may fail. */
export type Budget = Readonly<Partial<Record<Api, number>>>;

/** For a change whose report says that no API call fails. */
export const NO_FAILURE: Budget = {};

/**
 * For a change whose report says that API calls can fail. A request under way is lost when a VIP or the database's writer moves, which
 * takes under 10 s (docs/faults.md). Chosen: three times that.
 */
export const FAILOVER: Budget = Object.fromEntries(APIS.map((api) => [api, 30]));

/**
 * A line for each API that exceeds its budget. An outage lasts from a failed request to the next good one.
 * @param answers In the order of their requests.
 * @param end When the load ended, which ends an outage too.
 */
export function overBudget(
  answers: readonly Answer[],
  end: number,
  budget: Budget,
  timeFactor: number,
): string[] {
  return APIS.flatMap((api) => {
    const own = answers.filter((each) => each.api === api);
    const outages = own.flatMap(({ failure, sent }, i) => {
      if (failure === undefined) return [];
      const next = own.slice(i).find((each) => each.failure === undefined);
      return ((next?.sent ?? end) - sent) / 1000;
    });
    if (outages.length === 0) return [];
    if (budget[api] === undefined)
      return `${api}: expected no failed request, got ${outages.length} of ${own.length}`;
    const [longest, allowed] = [Math.max(...outages), budget[api] * timeFactor];
    return longest > allowed
      ? `${api}: expected an outage of at most ${allowed} s, got ${Math.ceil(longest)} s`
      : [];
  });
}

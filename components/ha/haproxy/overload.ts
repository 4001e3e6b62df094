import type { Cloud } from "../../config";
import type { Frontend } from "../../core/service";
import { fromUsers } from "./section";

/** Requests wait in HAProxy for a free worker, and those that would wait too long are refused at once (docs/decisions/0059). */

/** A request that has waited so long shows an overload, and not just a burst. Chosen: many clients give up after 10 s. */
const LONG_WAIT_MS = 2000;
/** An overload counts as ended so long after the last refusal. It is also what clients are asked to wait. */
const CALM_SECONDS = 5;
/** Terraform sends so many requests at once, and must not be refused for that alone. */
const BURST = 10;

/** Also for a request that has waited in vain, and for an API without a server. */
export const REFUSAL = `http-error status 503 content-type text/plain string "The service is busy or starting. Try again in a few seconds.\\n" hdr Retry-After ${CALM_SECONDS}`;

/** Lines for an API that limits its servers to `slots` requests each. */
export function queueLimits(cloud: Cloud, frontend: Frontend, servers: number): string[] {
  const { anonymous, name, slots, transfers } = frontend;
  if (!slots) return [];
  const workers = servers * slots(cloud);
  // In an overload the workers are slow too. A longer queue would only hold requests whose clients give up.
  // A burst still fits while a server with two workers is down.
  const short = Math.max(BURST + 2 - workers, Math.ceil(workers / 4));
  const long = 10 * Math.max(BURST, workers);
  const until = `proc.overload_${name.replaceAll("-", "_")}`;
  const queued = transfers ? "!transfer " : "";
  const refused = `${queued}outside overloaded { queue ge ${short} }`;
  return [
    `timeout queue ${60 * cloud.timeFactor}s`,
    `acl outside ${fromUsers(cloud, frontend)}`,
    `acl overloaded date,sub(${until}) lt 0`,
    ...(transfers ? [`acl transfer path_reg '${transfers}'`] : []),
    // The services' requests to each other come first: they finish work that a user has paid for already.
    "http-request set-priority-class int(1) if outside",
    `http-response set-var(${until}) date(${CALM_SECONDS}) if { req.timer.queue gt ${LONG_WAIT_MS * cloud.timeFactor} }`,
    `http-request set-var(${until}) date(${CALM_SECONDS}) if ${refused}`,
    `http-request deny deny_status 503 if ${refused}`,
    `http-request deny deny_status 503 if ${queued}outside { queue ge ${long} }`,
    `http-request deny deny_status 503 if ${queued}{ queue ge ${10 * long} }`,
    ...(transfers ? ["http-request wait-for-body time 10s unless transfer"] : []),
    ...(anonymous
      ? [
          "http-request set-var(txn.received) req.body_len",
          "http-request deny deny_status 413 if { req.body_size,sub(txn.received) gt 0 }",
        ]
      : // It drops the waiting request of a client that has left. A stranger who sends and closes could use it to free a slot early.
        ["option abortonclose"]),
  ];
}

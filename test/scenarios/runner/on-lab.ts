import * as fs from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { eventually, type Json, type Thing } from "../../../components/access/openstack";
import { ROOT } from "../../../components/util/paths";
import { type Options, optionsOf } from "../../fixtures/config/fixtures";
import { readNote } from "../../sites/support/site";
import { bootKeptServer, KEPT, keptServer, tenant } from "../../support/kept";
import { printed } from "../../support/lab";
import { apply, options, site, until, untilRecovered } from "../support/lab";
import { CERTIFICATE, OUTSIDE, SCENARIOS } from "./catalogue";
import { hostsIn, type Needs, target, way } from "./needs";
import { notesOf } from "./notes";

/**
 * The runner's work in the lab's project, in a process of its own.
 *
 * With $SCENARIO, it brings the lab to that one's needs. Without, it waits until the lab is healthy. $IS_HEALTHY says that the caller has
 * just seen that. The command line belongs to ../../support/lab.ts.
 */

const notes = notesOf(ROOT);

async function prepare(needs: Needs, wasHealthy: boolean): Promise<void> {
  const isSettled = fs.existsSync(notes.settled);
  fs.rmSync(notes.settled, { force: true });
  const first = optionsOf(fs.readFileSync(notes.stackFile, "utf8"));
  const wanted = target(first, options(), needs);
  const steps = way(options(), wanted);
  if (!isSettled) {
    // A scenario has failed or was interrupted, perhaps with a host off, or in the middle of an `up`.
    fs.copyFileSync(notes.program, "index.ts");
    await printed("lab resume");
    if (steps.length === 0) steps.push(wanted);
    await eventually("an answer of Nova", 900, async () =>
      (await site.admin()).ask("GET", "compute", "/servers"),
    );
  } else if (!wasHealthy) await untilRecovered();

  // Nova changes the zone only of a host without servers.
  const zones = [options(), wanted].map((each) => hostsIn(each)[2]!.availabilityZone);
  if (!(needs.balancer && isSettled && fs.existsSync(notes.balancer)))
    await removeServers(zones[0] === zones[1] && isSettled);
  if (wanted.tls && !fs.existsSync(CERTIFICATE))
    await printed(`certificate self-sign ${CERTIFICATE}`);
  for (const step of steps) await apply(changesTo(step));
  const lacksBackups = needs.backups && !options().backup;
  if (lacksBackups) await addBackups();
  if (steps.length > 0 || lacksBackups) await untilRecovered();
  if (needs.server) await needKeptServer();
  fs.writeFileSync(notes.settled, "");
}

function changesTo(wanted: Options): Options {
  const now = options();
  const names = Object.keys({ ...now, ...wanted }).filter(
    (name) => !isDeepStrictEqual(now[name], wanted[name]),
  );
  console.error(`up for ${names.join(", ") || "what the last scenario left unfinished"}`);
  return Object.fromEntries(names.map((name) => [name, wanted[name]]));
}

/** Those of earlier scenarios would take memory, and move with every drain. A boot of `kept` takes minutes, so it may stay. */
async function removeServers(sparesKept: boolean): Promise<void> {
  const api = await site.admin();
  fs.rmSync(notes.balancer, { force: true });
  // Octavia would build its amphorae again.
  if (api.offers("load-balancer")) {
    const all = "/v2/lbaas/loadbalancers";
    const listed = (): Promise<Json[]> => api.get("load-balancer", all, "loadbalancers");
    await until(
      "no load balancer",
      async () => {
        const left = await listed();
        for (const { id, provisioning_status: status } of left)
          if (!String(status).startsWith("PENDING"))
            await api.remove("load-balancer", `${all}/${String(id)}?cascade=true`);
        return left.length === 0;
      },
      2400,
    );
  }
  const goes = ({ name }: Thing): boolean => !sparesKept || name !== KEPT;
  await api.removeAll("compute", "/servers", "servers", goes, "?all_tenants=1");
}

async function addBackups(): Promise<void> {
  await site.on(
    OUTSIDE.name,
    "id vault || useradd -m -p '*' vault; install -D -m 644 /dev/stdin ~vault/.ssh/authorized_keys",
    await printed("backup --public-key"),
  );
  await apply({
    "backup.repository": `sftp:vault@${OUTSIDE.address}:/home/vault/cloud`,
    "backup.hostKey": site.lab.outputs.sshHostKeys[OUTSIDE.name],
  });
}

/** One that differs from a new one is replaced. */
async function needKeptServer(): Promise<void> {
  const [api, guests] = [await site.admin(), await tenant(site)];
  if (await guests.find(KEPT)) {
    const look = `ls /sys/block | grep ^vd | xargs; ${readNote("/dev/vdb")}`;
    const found = await keptServer(site, guests)
      .then(({ floating }) => guests.ssh(floating, look))
      .catch(String);
    if (found === "vda vdb\nkept") return;
    console.error(`${KEPT} is replaced: ${found}`);
    await api.removeAll("compute", "/servers", "servers", ({ name }) => name === KEPT);
  }
  // Earlier ones have left their addresses and volumes, which count against the quota.
  await guests.clear();
  await bootKeptServer(site);
}

const { IS_HEALTHY, SCENARIO } = process.env;
void (SCENARIO ? prepare(SCENARIOS[SCENARIO]!, IS_HEALTHY === "true") : untilRecovered());

import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import type { ExecutionContext } from "ava";
import { output } from "../../../cli/import/tools";
import { scratch } from "./world";

async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as net.AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** A real Ceph on loopback, with one OSD in memory and the pool vms. @returns its configuration file. */
export async function startCeph(t: ExecutionContext): Promise<string> {
  const [at, fsid, osd] = [scratch(t), randomUUID(), randomUUID()];
  const [conf, address] = [at("ceph.conf"), `[v2:127.0.0.1:${await freePort()}]`];
  fs.writeFileSync(
    conf,
    `[global]
fsid = ${fsid}
mon_host = ${address}
public_addr = 127.0.0.1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = ${at("")}
log_file = ${at("$name.log")}
mon_cluster_log_to_file = false
mon_data = ${at("mon")}
mon_data_avail_crit = 0
osd_data = ${at("osd")}
osd_objectstore = memstore
osd_pool_default_size = 1
osd_crush_chooseleaf_type = 0
`,
  );
  const run = (program: string, ...words: readonly string[]): Promise<string> =>
    output(program, [program, "-c", conf, ...words], 300);
  function start(program: string, id: string): void {
    const words = ["--pdeathsig=KILL", program, "-c", conf, "-f", "-i", id];
    const daemon = spawn("setpriv", words, { stdio: "ignore" });
    const ended = once(daemon, "exit");
    t.teardown(async () => {
      daemon.kill("SIGKILL");
      await ended;
    });
  }
  const map = ["--create", "--fsid", fsid, "--addv", "a", address, at("map")];
  await run("monmaptool", ...map);
  await run("ceph-mon", "--mkfs", "-i", "a", "--monmap", at("map"));
  start("ceph-mon", "a");
  await run("ceph", "osd", "new", osd);
  fs.mkdirSync(at("osd"));
  await run("ceph-osd", "--mkfs", "-i", "0", "--osd-uuid", osd);
  start("ceph-osd", "0");
  await run("ceph", "osd", "pool", "create", "vms", "1");
  await run("rbd", "pool", "init", "vms");
  return conf;
}

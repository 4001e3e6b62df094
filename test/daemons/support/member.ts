import { execFileSync } from "node:child_process";
import { eventually } from "../../../components/access/openstack";
import type { Image } from "../../unit/support/image";
import type { RenderedFile } from "../../unit/support/rendered";

export const VIP = "10.81.0.10";
const CLIENT = `mariadb --skip-ssl --skip-reconnect --unbuffered -N -h ${VIP} -u tester -ptest`;

export async function until(what: string, isSo: () => boolean): Promise<void> {
  await eventually(what, 280, () => Promise.resolve(isSo() || undefined));
}

/** A controller's MariaDB, health check and HAProxy. Each has the VIP on its loopback, so a test can ask every proxy. */
export class Member {
  constructor(
    readonly name: string,
    readonly address: string,
    readonly image: Image,
    private readonly files: ReadonlyMap<string, RenderedFile>,
  ) {
    for (const [file, { content }] of files) {
      if (/haproxy\/|mysql\/|galera/.test(file))
        image.must(`install -D /dev/stdin ${file} < <(cat)`, content);
    }
    image.must("install -d -o mysql /run/mysqld /var/log/mysql; mkdir /run/haproxy");
  }

  /** Connects it to the bridge `switch` in another member's namespace. */
  plugInto({ image: hub }: Member): void {
    const pair = `${this.name} netns ${hub.pid} type veth peer name eth0 netns ${this.image.pid}`;
    execFileSync("ip", ["link", "add", ...pair.split(" ")]);
    hub.must(`ip link set ${this.name} master switch up`);
    this.image.must(`set -e
ip address add ${this.address}/24 dev eth0; ip link set eth0 up; ip address add ${VIP}/32 dev lo
sysctl -q net.ipv4.ip_nonlocal_bind=1 net.ipv4.conf.all.arp_ignore=1`);
  }

  private start(name: string, command: string): void {
    this.image.must(
      `setsid ${command} </dev/null >>/tmp/${name}.log 2>&1 & echo $! >/run/${name}.pid`,
    );
  }

  async stop(name: "check" | "database" | "proxy", signal = "TERM"): Promise<void> {
    const pid = this.image.read(`/run/${name}.pid`).trim();
    this.image.must(`kill -${signal} ${pid}`);
    // Nothing collects ended processes here.
    await until(`the end of ${name}`, () =>
      /^(Zs?\s*)?$/.test(this.image.run(`ps -o s= -L ${pid}`).output),
    );
  }

  async startDatabase(option = ""): Promise<void> {
    this.start("database", `mariadbd --user=mysql ${option}`);
    await this.synced();
  }

  async synced(): Promise<void> {
    await until(
      `${this.name} synced`,
      () => this.image.run(`curl -sm 20 ${this.address}:9200`).output === "Synced\n",
    );
  }

  /** @param program The text of another program than the planned one. */
  startCheck(program?: string): void {
    const unit = this.files.get("/etc/systemd/system/galera-check.service")!.content;
    const [, command, file] = /^ExecStart=((\S+) .*)$/m.exec(unit)!;
    this.image.must(`cat >${file!}`, program ?? this.files.get(file!)!.content);
    this.start("check", `setpriv --reuid mysql --clear-groups ${command!}`);
  }

  /**
   * Starts or reloads HAProxy.
   * @returns Where a connection goes that is opened at the first possible moment.
   */
  loadProxy(edit = (text: string) => text): string {
    const conf = "/etc/haproxy/haproxy.cfg";
    this.image.must(`cat >${conf}`, edit(this.files.get(conf)!.content));
    const load = `haproxy -q -D -f ${conf} -p /run/proxy.pid -sf $(cat /run/proxy.pid 2>/dev/null)`;
    return this.writer(`${load} &&`);
  }

  /** Where this member's proxy sends a write, or the error. */
  writer(before = ""): string {
    return this.image
      .run(`${before} ${CLIENT} -e 'INSERT INTO demo.writes VALUES (); SELECT @@wsrep_node_name'`)
      .output.trim();
  }

  /** Starts a query through this member's proxy. @returns Whether it still runs. */
  async longQuery(): Promise<() => boolean> {
    const name = `query-${process.hrtime.bigint()}`;
    this.start(name, `${CLIENT} -e "SELECT 'runs'; SELECT SLEEP(3000)"`);
    const runs = (): boolean => this.image.run(`cat /tmp/${name}.log`).output === "runs\n";
    await until("a query", runs);
    return runs;
  }

  /** Whether the last check of its proxy found that member healthy, writer or not. */
  sees({ name }: Member): boolean {
    const stat = this.image.must("socat -t 20 - /run/haproxy/admin.sock", "show stat\n");
    return new RegExp(`^mariadb,${name},.*(,UP,.*L7OK|L7STS,409),`, "m").test(stat);
  }
}

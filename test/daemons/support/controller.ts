import { X509Certificate } from "node:crypto";
import type { Cloud } from "../../../components/config";
import { service } from "../../../components/core/catalogue";
import { noticeTasks } from "../../../components/core/checks";
import { RUNNER } from "../../../components/core/document";
import { taskDocument } from "../../../components/core/jobs";
import { BUILT_IN } from "../../../components/services";
import type { Image } from "../../unit/support/image";
import type { Planned } from "../../unit/support/plan";
import { until } from "./member";
import { stdin, writeCertificates } from "./planned";

/** An image has no service manager. This one keeps the units' states, and reloads HAProxy. */
const SYSTEMCTL = `#!/bin/bash
unit=/run/units/\${*: -1}
case $1 in
  is-active | is-enabled | is-failed) [[ -e $unit.\${1#is-} ]] || { [[ $2 == --quiet ]] || echo inactive; exit 1; } ;;
  start) touch $unit.active ;;
  stop) rm $unit.active ;;
  enable) touch $unit.enabled ;;
  disable) rm $unit.enabled ;;
  reset-failed) rm -f $unit.failed ;;
  reload) haproxy -q -D -f /etc/haproxy/haproxy.cfg -p /run/proxy.pid -sf $(cat /run/proxy.pid) ;;
esac`;

const STEPS = ["acme-configure", "haproxy-configure", "haproxy-start", "acme-start"];

export interface Stack {
  readonly cloud: Cloud;
  readonly plan: Planned;
}

interface Checked {
  readonly differences: readonly { readonly found: string }[];
  readonly facts: readonly string[];
}

/** A controller that runs the steps and the job of HAProxy and acme. Each has the public VIP on its loopback. */
export class Controller {
  constructor(
    readonly name: string,
    readonly image: Image,
    private stack: Stack,
  ) {
    image.must(
      `set -e
cat >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl
mkdir /run/haproxy /run/units; install -d -o mysql /run/mysqld; touch /run/proxy.pid; systemctl start haproxy.service
sysctl -q net.ipv4.ip_nonlocal_bind=1; ip address add ${stack.cloud.vips.public}/32 dev lo`,
      SYSTEMCTL,
    );
  }

  private documents(): string[] {
    const { plan } = this.stack;
    return STEPS.map((step) => `${step}-${this.name}`)
      .filter((step) => plan.resources.some(({ name }) => name === step))
      .map((step) => stdin(plan, step));
  }

  up(stack = this.stack): string[] {
    this.stack = stack;
    this.image.must(`${RUNNER} --secrets`, stdin(stack.plan, `base-secrets-${this.name}`));
    writeCertificates(this.image, stack.plan, this.name);
    return this.documents().map((document) => this.image.must(RUNNER, document).trim());
  }

  private check(documents: readonly string[]): Checked[] {
    const { output } = this.image.run(`${RUNNER} --check`, `[${documents.join()}]`);
    return JSON.parse(output) as Checked[];
  }

  drift(): string[] {
    return this.check(this.documents()).flatMap(({ differences }) =>
      differences.map(({ found }) => found),
    );
  }

  notices(): string {
    const { cloud } = this.stack;
    const where = { cloud, host: cloud.hosts.find(({ name }) => name === this.name)! };
    const tasks = noticeTasks(where, [service(BUILT_IN, "acme"), service(BUILT_IN, "haproxy")]);
    return this.check(tasks.map((task) => JSON.stringify(taskDocument(where, task))))
      .flatMap(({ differences, facts }) => [...facts, ...differences.map(({ found }) => found)])
      .join("\n");
  }

  /** Runs it as its unit does. */
  job(): string {
    const unit = this.image.read("/etc/systemd/system/openstack-job-acme.service");
    const [, command, input] = /^ExecStart=(.*)\nStandardInput=file:(.*)/m.exec(unit)!;
    return this.image.must(`${command!} <${input!}`);
  }

  /** Only for scripts. The CA keeps the true time. */
  setClock(hoursAhead: number): void {
    this.image.must(
      "cat >>/usr/local/lib/openstack-ha/time.sh",
      `unset EPOCHSECONDS; EPOCHSECONDS=$(($(date +%s) + ${hoursAhead * 3600}))\n`,
    );
  }

  /** What a client gets that trusts these CAs. */
  async served(authorities: string): Promise<X509Certificate> {
    await until(
      "the end of the former HAProxy",
      () => this.image.must("pgrep -cx -r D,R,S haproxy") === "1\n",
    );
    const connect = `openssl s_client -connect ${this.stack.cloud.vips.public}:443 -verify_return_error -CAfile /tmp/trusted`;
    return new X509Certificate(this.image.must(`cat >/tmp/trusted; ${connect}`, authorities));
  }
}

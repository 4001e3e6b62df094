import * as fs from "node:fs";
import * as path from "node:path";
import { RUNNER } from "../../../components/core/document";
import { dropInPath } from "../../../components/util/render";
import { development } from "../../unit/support/clouds";
import type { Image } from "../../unit/support/image";
import { planOf } from "../../unit/support/plan";
import { documentsOn, filesOn } from "../../unit/support/rendered";
import { until } from "./member";
import { filesOnly, hostImage, startDaemon } from "./planned";

export interface Controller {
  readonly image: Image;
  /** Where the release's `bin` is. */
  readonly prefix: string;
  /** The text of a unit, or of its drop-in. */
  readonly unit: (name: string) => string;
  readonly sql: (statements: string) => string;
  /** Runs a program of this folder with the release's Python. Returns its last line, which is JSON. */
  readonly probe: (file: string, ...words: string[]) => unknown;
}

export const database = (name: string): string =>
  `connection = mysql+pymysql://root@127.0.0.1/${name}`;

/** A controller with a release's code, the files of some services, and a MariaDB without passwords or tables. */
export async function controllerWith(
  release: string,
  services: readonly string[],
  options: object = {},
): Promise<Controller> {
  const plan = await planOf({ ...development.options, release, ...options });
  const files = filesOn(plan, "ctl1");
  const unit = (name: string) =>
    (files.get(dropInPath(name)) ?? files.get(`/etc/systemd/system/${name}.service`))!.content;
  const prefix = /^Environment=VIRTUAL_ENV=(.*)\/$/m.exec(unit("keystone"))?.[1] ?? "/usr";
  const place = "--no-defaults --user=mysql --datadir=/tmp/db";
  const image = await hostImage(plan, "ctl1", (image) => {
    for (const document of documentsOn(plan, "ctl1"))
      if (document.files && services.includes(document.step.service))
        image.must(RUNNER, filesOnly(document));
    image.must(`mount -t tmpfs tmpfs /dev/shm; install -d -o mysql /run/mysqld
mariadb-install-db ${place} --auth-root-authentication-method=normal`);
    startDaemon(image, "db", `mariadbd ${place} --socket=/run/mysqld/mysqld.sock`);
  });
  await until("MariaDB", () => image.run("mariadb -e 'SELECT 1'").status === 0);
  return {
    image,
    prefix,
    unit,
    sql: (statements) => image.must("mariadb --skip-ssl -BN", statements).trim(),
    probe: (file, ...words) => {
      const program = fs.readFileSync(path.join(__dirname, file), "utf8");
      const said = image.must(`${prefix}/bin/python3 -W ignore - ${words.join(" ")}`, program);
      return JSON.parse(said.trim().split("\n").at(-1)!) as unknown;
    },
  };
}

import type { Cloud } from "../../config";
import { secretsOf } from "../../config/secret-names";
import type { Target } from "../../core/service";
import { generationOf, others } from "../../secrets/versions";
import { offersTls, requiresTls, usesTls } from "../../core/tls-stages";

/** Who logs in to RabbitMQ, and where. */

export const AMQP = { clear: 5672, tls: 5671 } as const;

interface Account {
  readonly user: string;
  readonly vhost: string;
  readonly password: string;
}

const SHARED: Account = { user: "openstack", vhost: "/", password: "rabbitmq-openstack" };

/** Nova keeps the first vhost: its controllers and compute hosts can't all move at the same moment. */
const own = (service: string): Account => ({
  user: service,
  vhost: service === "nova" ? "/" : service,
  password: `${service}-bus`,
});

/** An account has one password, so each seed has its own accounts. */
function ofSeed(cloud: Cloud, { user, vhost }: Account, password: string): Account {
  const generation = generationOf(cloud, password);
  return { user: generation === 1 ? user : `${user}-${generation}`, vhost, password };
}

export function busAccount(cloud: Cloud, service: string): Account {
  const account = usesTls(cloud) ? own(service) : SHARED;
  return ofSeed(cloud, account, account.password);
}

export function busAccounts({ cloud, services }: Target): Account[] {
  const clients = services.filter(({ name }) => `${name}-bus` in secretsOf(cloud.catalogue));
  return [
    ...(requiresTls(cloud) ? [] : [SHARED]),
    ...(offersTls(cloud) ? clients.map(({ name }) => own(name)) : []),
  ].flatMap((account) =>
    [account.password, ...others(cloud, account.password)].map((name) =>
      ofSeed(cloud, account, name),
    ),
  );
}

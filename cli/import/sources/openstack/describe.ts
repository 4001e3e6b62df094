import { ApiError, type Json, type OpenStack } from "../../../../components/access/openstack";
import { chooseAmong } from "../../../../components/config/errors";
import { some } from "../../../../components/util/text";
import {
  type ApiImage,
  type ApiProject,
  COMPUTE,
  IDENTITY,
  imagesOf,
  MARK,
  type Named,
  NETWORK,
  type Reader,
  serversOf,
  VOLUME,
  volumesOf,
} from "../../api";
import type { Disk, Draft, Image, Plan, Project } from "../../plan";
import { Notes } from "./account";
import { diskOf, volumeName } from "./disks";
import { Flavors, pick } from "./hardware";
import { cloudsFile, logIn } from "./login";
import { networkingOf } from "./networks";
import { serverOf } from "./servers";
import { Sharing } from "./sharing";

/** A plan for projects of another OpenStack cloud. */

/** The limits that don't name a volume type or an extension. */
const QUOTAS = {
  compute: "cores instances key_pairs metadata_items ram server_group_members server_groups",
  network: "floatingip network port rbac_policy router security_group security_group_rule subnet",
  volume: "backup_gigabytes backups gigabytes groups per_volume_gigabytes snapshots volumes",
};

/** @param roots They were Nova's disks, and will count as volumes. */
async function quotasOf(
  api: Reader,
  id: string,
  roots: readonly Draft<Disk>[],
): Promise<Draft<Project["quotas"]>> {
  const more: Record<string, number> = {
    volumes: roots.length,
    gigabytes: roots.reduce((sum, { sizeGiB }) => sum + sizeGiB!, 0),
  };
  const limits = (kind: keyof typeof QUOTAS, all: Record<string, number>): Record<string, number> =>
    Object.fromEntries(
      Object.entries(all).flatMap(([key, limit]) =>
        QUOTAS[kind].split(" ").includes(key)
          ? [[key, limit < 0 ? -1 : limit + (more[key] ?? 0)]]
          : [],
      ),
    );
  return {
    compute: limits("compute", await api.get(COMPUTE, `/os-quota-sets/${id}`, "quota_set")),
    network: limits("network", await api.get(NETWORK, `/v2.0/quotas/${id}`, "quota")),
    volume: limits(
      "volume",
      api.offers(VOLUME)
        ? await api.get(VOLUME, `/os-quota-sets/${id}`, "quota_set")
        : { gigabytes: -1, volumes: -1 },
    ),
  };
}

/** Glance's own fields, and properties that name things of the old cloud. */
const NOT_COPIED = new RegExp(
  `^(${"base_image_ref checksum container_format created_at direct_url disk_format file id instance_uuid name owner owner_id schema self status stores updated_at user_id visibility".replaceAll(" ", "|")})$|^(img_signature|os_glance|os_hash_)`,
);

function imageOf(image: ApiImage): Draft<Image> {
  return {
    id: image.id,
    name: image.name ?? image.id,
    from: { kind: "image", id: image.id },
    diskFormat: image.disk_format,
    containerFormat: image.container_format,
    visibility: image.visibility,
    minDiskGiB: image.min_disk,
    minRamMiB: image.min_ram,
    tags: image.tags.filter((tag) => !tag.startsWith(MARK)),
    properties: pick(image, (key) => !NOT_COPIED.test(key)),
  };
}

interface Cloud {
  readonly api: Reader;
  readonly flavors: Flavors;
  readonly sharing: Sharing;
  readonly stopByNova: boolean;
}

export async function contentsOf(
  { api, flavors, sharing, stopByNova }: Cloud,
  id: string,
  notes: string[],
): Promise<Draft<Project>> {
  const isTemporary = ({ name }: { name: string | null }): boolean =>
    name?.startsWith(MARK) === true;
  const fields = new Notes();
  const networking = await networkingOf(api, id, sharing, fields);
  const volumes = (api.offers(VOLUME) ? await volumesOf(api, id) : []).filter(
    (each) => !isTemporary(each),
  );
  const servers = [];
  for (const server of (await serversOf(api, id)).filter((each) => !isTemporary(each)))
    servers.push(
      await serverOf({ api, flavors, networking, notes: fields, stopByNova, volumes }, server.id),
    );

  const loose = volumes.filter(({ attachments }) => attachments.length === 0);
  const readable = loose.filter(({ encrypted, status }) => status === "available" && !encrypted);
  for (const each of loose.filter((one) => !readable.includes(one)))
    notes.push(
      `the volume ${volumeName(each)} is ${each.encrypted ? "encrypted" : each.status}, and doesn't move`,
    );
  const types = [...new Set(volumes.map(({ volume_type }) => volume_type))];
  if (types.length > 1)
    notes.push(
      `its volumes have the types ${some(types)}. Each gets the default type, unless you set its type`,
    );

  const all = [
    ...(await imagesOf(api, id)),
    ...(await imagesOf(api, id, { os_hidden: "true" })),
  ].filter((each) => !isTemporary(each));
  const images = all.filter(
    (each) =>
      each.status === "active" && each.size && !each.os_hidden && !each.cinder_encryption_key_id,
  );
  for (const each of all.filter((one) => !images.includes(one)))
    notes.push(
      `the image ${each.name ?? each.id} is hidden, encrypted or without data, and doesn't move`,
    );

  const detached = readable.map((each) => diskOf(each, fields));
  notes.push(...fields.lines());
  const roots = servers.flatMap(({ disks = [] }) =>
    disks.filter(({ from }) => (from as Json).kind === "server"),
  );
  return {
    quotas: await quotasOf(api, id, roots),
    servers,
    volumes: detached,
    images: images.map(imageOf),
    ...networking.part,
  };
}

type User = Named & { readonly domain: Named };

async function usersOf(api: OpenStack, project: string): Promise<User[]> {
  const path = `/role_assignments?scope.project.id=${project}&effective=true&include_names=true`;
  const assignments = await api.get<{ user: User }[]>(IDENTITY, path, "role_assignments");
  return [...new Map(assignments.map(({ user }) => [user.id, user])).values()].filter(
    ({ id }) => id !== api.userId,
  );
}

/** @param names Without any, all but the cloud's own projects. */
export async function fromOpenStack(
  cloud: string,
  names: readonly string[],
  stopByNova: boolean,
): Promise<Draft<Plan>> {
  const source = { kind: "openstack", cloud, file: cloudsFile() } as const;
  const api = await logIn(source);
  const all = await api
    .get<ApiProject[]>(IDENTITY, "/projects", "projects")
    .catch((error: unknown) => {
      if (!(error instanceof ApiError && error.status === 403)) throw error;
      throw new Error(
        `${cloud} doesn't let this user list projects. Fix: log in as an administrator`,
        { cause: error },
      );
    });
  const domains = new Map(
    (await api.get<Named[]>(IDENTITY, "/domains", "domains")).map(({ id, name }) => [id, name]),
  );
  const unknown = names.find((name) => all.every((each) => each.name !== name && each.id !== name));
  if (unknown)
    throw new Error(
      `${cloud} has no project ${unknown}. Fix: ${chooseAmong(
        unknown,
        all.map(({ name }) => name),
      )}`,
    );
  const isWanted = ({ domain_id, enabled, id, name }: ApiProject): boolean =>
    names.length > 0
      ? names.includes(name) || names.includes(id)
      : enabled &&
        id !== api.projectId &&
        !/^services?$/.test(name) &&
        !/^(heat|magnum)/.test(domains.get(domain_id) ?? "");
  const left =
    names.length > 0 ? [] : all.filter((each) => !isWanted(each)).map(({ name }) => name);
  const notes = left.length > 0 ? [`these projects move only with --project: ${some(left)}`] : [];

  const sharing = await Sharing.of(
    api,
    new Map(
      all.map((each) => [each.id, { project: each.name, domain: domains.get(each.domain_id)! }]),
    ),
  );
  const whole = { api, flavors: new Flavors(), sharing, stopByNova };
  const [projects, users] = [[] as Draft<Project>[], new Map<string, User>()];
  for (const { description, domain_id, id, name } of all.filter(isWanted)) {
    const own: string[] = [];
    projects.push({
      name,
      domain: domains.get(domain_id),
      description: description ?? undefined,
      ...(await contentsOf(whole, id, own)),
    });
    const members = await usersOf(api, id);
    if (members.length > 0)
      own.push(
        `create its users and their roles yourself: ${some(
          members.map((each) => each.name),
          20,
        )}`,
      );
    for (const user of members) users.set(user.id, user);
    notes.push(...own.map((note) => `${name}: ${note}`));
  }

  const keyPairs = [];
  for (const user of users.values())
    for (const { keypair } of await api.get<
      { keypair: Record<"name" | "public_key" | "type", string> }[]
    >(COMPUTE, `/os-keypairs?user_id=${user.id}`, "keypairs"))
      if (keypair.type === "ssh")
        keyPairs.push({
          user: user.name,
          domain: user.domain.name,
          name: keypair.name,
          publicKey: keypair.public_key,
        });
  return { source, notes, flavors: [...whole.flavors.all.values()], projects, keyPairs };
}

import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { isApi } from "../../components/core/service";
import { BUILT_IN } from "../../components/services";
import type { Image } from "../unit/support/image";
import { filesOn } from "../unit/support/rendered";
import { newCloud } from "./support/new-cloud";
import { openImage } from "./support/planned";

// Every rule of every API, by oslo.policy with the rendered files. The scenarios roles and roles-optional make real calls.

/** The rules that a user passes, with the methods of the calls that upstream documents for them. */
type Passed = Record<"member" | "other" | "reader", Record<string, string[]>>;

interface Harmless {
  /** A reader passes these, although they have no documented call, or one that isn't GET. */
  readonly reader?: RegExp;
  /** A member of another project passes these. */
  readonly other?: RegExp;
}

const HARMLESS: Readonly<Record<string, Harmless>> = {
  barbican: {
    // Parts of other rules.
    reader: /^\w+_(project_match|project_reader|is_not_private)$/,
    // These calls name no thing, and work in the caller's project. The rest is about the cloud.
    other: /_is_not_private$|^(containers|orders|quotas|secrets|secretstores?|transport_keys?):/,
  },
  cinder: {
    // The last one also selects the fields of an answer to POST.
    reader: /^(admin_or_owner|xena_system_admin_or_project_reader|volume:get_volume_metadata)$/,
  },
  designate: {
    reader: /^(admin_or_)?owner$|^(count|find|get)_/,
    // Lists of what was offered to the caller's project.
    other: /^find_zone_(shares|transfer_requests)$/,
  },
  glance: {
    // The API of tasks also needs tasks_api_access, and an import needs modify_image.
    reader: /^(metadef_)?default$|^(add|modify)_task$/,
    other: /^(metadef_)?default$|_tasks?$/,
  },
  heat: {
    // We run no CloudFormation API.
    reader: /^(allow_everybody|deny_stack_user|stacks:preview)$|^cloudformation:/,
    other: /^(allow_everybody|deny_stack_user)$/,
  },
  keystone: {
    // About the caller, or about the cloud.
    other:
      /^identity:(get_auth_|(get|list)_(regions?|registered_limits?)$|list_\w+_for_user$|list_limits$|get_limit_model$|get_security_compliance_domain_config$)/,
  },
  manila: {
    // The last one guards no answer: it is a part of the call that denies access.
    reader: /^(admin_or_owner|default|project-reader|share:access_get)$/,
  },
  neutron: {
    // A rule for an attribute counts on top of the rule for its call. Neutron makes the default security group at any first call.
    reader:
      /owner$|:device_id$|^(create|update)_rbac_policy:|^(create_default_security_group|default|get_flavor_service_profile|regular_user|restrict_wildcard)$/,
    other:
      /:device_owner$|^(create|update)_rbac_policy:|^(regular_user|restrict_wildcard)$|^get_(availability_zone|default_security_group_rule|flavor|rule_type|service_provider)$/,
  },
  nova: {
    // Extra specs are also fields of answers to POST and PUT.
    reader: /^(admin_or_owner|project_reader_\w+)$|flavor-extra-specs(:index)?$/,
    other:
      /:(extensions|limits|os-availability-zone:list|os-floating-ip-pools|os-quota-sets:defaults)$/,
  },
  octavia: {
    reader: /^project-reader$|^load-balancer:(observer_and_owner|owner|read|read-quota)$/,
  },
  placement: { reader: /project_reader/ },
};

const APIS = BUILT_IN.services
  .filter(isApi)
  .map(({ name }) => name)
  // Ceph's gateway has only a list of roles.
  .filter((name) => name !== "object-storage");

let passedIn: (service: string) => Passed;
let image: Image;

test.before(async () => {
  const plan = await newCloud("barbican", "designate", "heat", "manila", "octavia");
  const files = filesOn(plan, "ctl1");
  image = await openImage();
  const program = fs.readFileSync(path.join(__dirname, "support/roles.py"), "utf8");
  passedIn = (service) => {
    for (const [file, { content }] of files)
      if (file.startsWith(`/etc/${service}/`))
        image.must(`mkdir -p ${path.dirname(file)}; cat >${file}`, content);
    const conf = `/etc/${service}/${service === "glance" ? "glance-api" : service}.conf`;
    const printed = image.must(`/opt/openstack/*/bin/python - ${service} ${conf}`, program);
    return JSON.parse(printed.trim().split("\n").at(-1)!) as Passed;
  };
});

test.after.always(() => {
  image.close();
});

for (const service of APIS)
  test.serial(`${service}: a reader changes nothing, and another project gets nothing`, (t) => {
    t.timeout(300_000);
    const { member, other, reader } = passedIn(service);
    const harmless = HARMLESS[service] ?? {};
    const reads = (methods: readonly string[]): boolean =>
      methods.length > 0 && methods.every((method) => ["GET", "HEAD"].includes(method));
    t.deepEqual(
      Object.keys(reader).filter((rule) => !reads(reader[rule]!) && !harmless.reader?.test(rule)),
      [],
    );
    t.deepEqual(
      Object.keys(other).filter((rule) => !harmless.other?.test(rule)),
      [],
    );
    // Otherwise the rules above may have failed only for the shape of the made-up thing.
    t.true(Object.keys(member).length > Object.keys(other).length);
  });

// CVE-2025-30156 and CVE-2026-50152 need such a key.
test.serial("manila: no tenant passes a rule for a call that creates or shows a Ceph key", (t) => {
  t.timeout(300_000);
  const rules = Object.keys(passedIn("manila").member);
  t.deepEqual(
    rules.filter((rule) => /^share:.*access|^share_access_rule:/.test(rule)),
    ["share:access_get", "share:deny_access"],
  );
});

"""Asks a service's own policy what users may do to a project's things. Prints JSON. Usage: roles.py SERVICE CONFIG_FILE"""

import json
import re
import sys
from importlib.metadata import entry_points

from oslo_context.context import RequestContext
from oslo_policy import policy

service, config_file = sys.argv[1:]
del sys.argv[1:]

# It has the service's rules, its kinds of checks, and its defaults for oslo.policy's options.
(entry,) = entry_points(group="oslo.policy.enforcer", name=service)
own = entry.load()()
# Heat wraps it.
own = getattr(own, "enforcer", own)
own.conf(["--config-file", config_file], project=service)
enforcer = policy.Enforcer(own.conf)
enforcer.suppress_deprecation_warnings = True
enforcer.register_defaults(own.registered_rules.values())
enforcer.load_rules()


def value_of(key):
    if re.search(r"(project|tenant)[._]id$|owner$|^member_id$", key) and key != "device_owner":
        return "ours"
    return "another"


# A private thing of our project, which another user has made.
THING = {key: value_of(key) for check in enforcer.rules.values() for key in re.findall(r"%\((.*?)\)s", str(check))}
THING |= {"shared": False, "router:external": False, "device_owner": ""}
# Barbican passes these with each secret.
THING |= {"enforce_new_defaults": own.conf.oslo_policy.enforce_new_defaults}
THING |= {key: True for key in THING if key.endswith("read_project_access")}


def allowed(roles, project):
    context = RequestContext(user_id="me", project_id=project, roles=roles, is_admin_project=True)
    credentials = {**context.to_policy_values(), "tenant_id": project, "tenant": project, "is_admin": False}
    return {
        name: sorted({method for each in getattr(rule, "operations", []) for method in re.findall("[A-Z]+", str(each["method"]))})
        for name, rule in enforcer.registered_rules.items()
        if enforcer.enforce(name, THING, credentials)
    }


print(
    json.dumps(
        {
            "reader": allowed(["reader"], "ours"),
            "member": allowed(["member", "reader"], "ours"),
            "other": allowed(["member", "reader"], "theirs"),
        }
    )
)

"""The checklists of the OpenStack Security Guide, by their letter. Prints each check with its result, as JSON."""

import configparser
import json
import os
from pathlib import Path

from django.conf import settings

os.environ["DJANGO_SETTINGS_MODULE"] = "openstack_dashboard.settings"
checks = {}
FILES = {
    "Identity": "keystone/keystone",
    "Compute": "nova/nova",
    "Block": "cinder/cinder",
    "Image": "glance/glance-api",
    "Neutron": "neutron/neutron",
}


def option(title, section, name, default=""):
    parser = configparser.RawConfigParser(strict=False)
    parser.read(f"/etc/{FILES[title]}.conf")
    return parser.get(section, name, fallback=default)


def by_tls(title, section):
    return option(title, section, "auth_url").startswith("https:") and not option(title, section, "insecure")


def files(title, paths, owner, group):
    checks[f"{title}-01"] = all((path.owner(), path.group()) == (owner, group) for path in paths)
    checks[f"{title}-02"] = all(not path.stat().st_mode & 0o027 for path in paths)


for title, name in FILES.items():
    file = Path(f"/etc/{name}.conf")
    files(title, [file, file.parent], "keystone" if title == "Identity" else "root", file.parent.name)
    if title != "Identity":
        checks[f"{title}-03"] = option(title, "DEFAULT", "auth_strategy", "keystone") == "keystone"
        checks[f"{title}-04"] = by_tls(title, "keystone_authtoken") and "https:" in option(
            title, "keystone_authtoken", "www_authenticate_uri"
        )
files("Dashboard", [Path("/etc/openstack-dashboard/local_settings.d/_9000_openstack_ha.py")], "root", "www-data")

binds = [line for line in Path("/etc/haproxy/haproxy.cfg").read_text().splitlines() if " bind " in line]


def only_tls(port):
    return {" ssl " in line for line in binds if f":{port}" in line} == {True}


checks |= {
    "Identity-03": only_tls(5000),
    "Identity-05": not option("Identity", "oslo_middleware", "max_request_body_size"),
    "Identity-06": not option("Identity", "DEFAULT", "admin_token"),
    "Identity-07": not option("Identity", "DEFAULT", "insecure_debug"),
    "Identity-08": option("Identity", "token", "provider") == "fernet",
    "Dashboard-03": settings.DISALLOW_IFRAME_EMBED,
    "Dashboard-04": settings.CSRF_COOKIE_SECURE,
    "Dashboard-05": settings.SESSION_COOKIE_SECURE,
    "Dashboard-06": settings.SESSION_COOKIE_HTTPONLY,
    "Dashboard-07": settings.HORIZON_CONFIG.get("password_autocomplete", "off") == "off",
    "Dashboard-08": settings.HORIZON_CONFIG["disable_password_reveal"],
    "Dashboard-09": settings.ENFORCE_PASSWORD_CHECK,
    "Dashboard-10": settings.HORIZON_CONFIG["password_validator"]["regex"] != ".*",
    "Dashboard-11": settings.SECURE_PROXY_SSL_HEADER == ("HTTP_X_FORWARDED_PROTO", "https"),
    "Compute-05": only_tls(9292) and not option("Compute", "glance", "insecure"),
    "Block-05": only_tls(8774) and by_tls("Block", "nova"),
    "Block-06": only_tls(9292) and not option("Block", "DEFAULT", "glance_api_insecure"),
    "Block-08": not option("Block", "oslo_middleware", "max_request_body_size"),
    "Image-05": "web-download" not in option("Image", "DEFAULT", "enabled_import_methods"),
    "Neutron-05": option("Neutron", "DEFAULT", "use_ssl") == "true",
}
print(json.dumps(checks, sort_keys=True))

#!/usr/bin/python3
"""Delete the attachments that standard input names, in lines `attachment ID`. Their servers are gone.

The request has no service token, so Cinder first asks Nova whether the server still uses the attachment.
"""

import sys

from keystoneauth1 import loading
from oslo_config import cfg

ACCOUNT = "service_user"


def main() -> None:
    attachments = [line.split()[1] for line in sys.stdin if line.startswith("attachment ")]
    if not attachments:
        return
    cfg.CONF([], default_config_files=["/etc/cinder/cinder.conf"])
    loading.register_auth_conf_options(cfg.CONF, ACCOUNT)
    loading.register_session_conf_options(cfg.CONF, ACCOUNT)
    session = loading.load_session_from_conf_options(cfg.CONF, ACCOUNT, auth=loading.load_auth_from_conf_options(cfg.CONF, ACCOUNT))
    refused = []
    for attachment in attachments:
        answer = session.delete(
            f"/attachments/{attachment}",
            endpoint_filter={"service_type": "volumev3", "interface": "internal"},
            headers={"OpenStack-API-Version": "volume 3.27"},
            raise_exc=False,
        )
        if not answer.ok and answer.status_code != 404:
            refused.append(f"expected Cinder to delete the attachment {attachment}, got HTTP {answer.status_code}: {answer.text}")
    if refused:
        sys.exit("\n".join(refused))


if __name__ == "__main__":
    main()

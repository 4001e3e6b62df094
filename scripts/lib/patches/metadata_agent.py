"""A server (VM) can ask Neutron's metadata agent only as itself.

The agent reads only the first 4096 bytes of a request. HAProxy adds the headers that say which server asks at the end, where a long request
would push them out. At its start, the agent replaces every proxy that runs with other rules.
"""

from typing import Any

from after_import import after_import

# The agent reads "_" in a header's name as "-".
GUARD = """
    http-request deny deny_status 405 unless { method GET HEAD POST PUT }
    http-request deny unless { req.hdrs,length le 2500 } { url,length le 1000 }
    http-request del-header ^x[-_](forwarded|ovn)[-_] -m reg
"""


@after_import("neutron.agent.ovn.metadata.driver")
def guard_proxy(driver: Any) -> None:
    driver.HaproxyConfigurator.HEADER_CONFIG_TEMPLATE = GUARD + driver.HaproxyConfigurator.HEADER_CONFIG_TEMPLATE

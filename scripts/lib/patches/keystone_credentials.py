"""CVE-2026-90460: only a token from a login reads or changes credentials. A user's EC2 keys open more than what that user has delegated.

A policy can't do this, because its rules don't see whether a token is from a trust.
"""

import re
from typing import Any

from after_import import after_import


@after_import("keystone.common.rbac_enforcer.enforcer")
def refuse_delegates(enforcer: Any) -> None:
    enforce = enforcer.RBACEnforcer._enforce

    def enforce_for_logins(self: Any, credentials: Any, action: str, *args: Any, **options: Any) -> Any:
        if re.fullmatch(r"identity:(ec2_)?[a-z]+_credentials?", action):
            from keystone.api._shared.delegation import is_delegated_method

            token = self._extract_policy_check_credentials().get("token")
            if token and (token.trust_id or is_delegated_method(token)):
                raise enforcer.exception.ForbiddenAction(action=action)
        return enforce(self, credentials, action, *args, **options)

    enforcer.RBACEnforcer._enforce = enforce_for_logins

"""LP-2165281: an EC2 key can name only a delegation of its own user.

A user writes the key's record, and can put any id there. So this checks at each use, which also covers the keys that exist.
"""

from typing import Any

from after_import import after_import


def check_delegations(key: dict[str, Any]) -> None:
    from keystone import exception
    from keystone.common.provider_api import ProviderAPIs

    users = []
    if key["trust_id"]:
        trust = ProviderAPIs.trust_api.get_trust(key["trust_id"])
        users.append(trust["trustor_user_id" if trust["impersonation"] else "trustee_user_id"])
    if key["app_cred_id"]:
        users.append(ProviderAPIs.application_credential_api.get_application_credential(key["app_cred_id"])["user_id"])
    if key["access_token_id"]:
        users.append(ProviderAPIs.oauth_api.get_access_token(key["access_token_id"])["authorizing_user_id"])
    if any(user != key["user_id"] for user in users):
        raise exception.Unauthorized("The EC2 key names another user's delegation")


def guard(resource: Any) -> None:
    check_signature = resource._check_signature

    def check(key: dict[str, Any], request: Any) -> None:
        check_signature(key, request)
        check_delegations(key)

    resource._check_signature = staticmethod(check)


@after_import("keystone.api.ec2tokens")
def guard_ec2(ec2tokens: Any) -> None:
    guard(ec2tokens.EC2TokensResource)


@after_import("keystone.api.s3tokens")
def guard_s3(s3tokens: Any) -> None:
    guard(s3tokens.S3Resource)

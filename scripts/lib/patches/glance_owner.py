"""OSSA-2026-061: only an administrator changes an image's owner. Glance checks that for the operation replace, and forgets add."""

from typing import Any

from after_import import after_import


@after_import("glance.api.v2.images")
def guard_owner(images: Any) -> None:
    add = images.ImagesController._do_add

    def add_if_allowed(self: Any, req: Any, image: Any, policy: Any, change: Any) -> None:
        if change["path"][0] == "owner" and not req.context.is_admin:
            raise images.webob.exc.HTTPForbidden("Only an administrator can change the owner")
        add(self, req, image, policy, change)

    images.ImagesController._do_add = add_if_allowed

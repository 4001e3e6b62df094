"""Let an account without the role admin report events of servers, if the policy allows it. Nova would look only in its own project."""

import functools
from typing import Any

from after_import import after_import


@after_import("nova.api.openstack.compute.server_external_events")
def accept_any_project(events: Any) -> None:
    create = events.ServerExternalEventsController.create

    @functools.wraps(create)
    def create_in_any_project(self: Any, req: Any, **arguments: Any) -> Any:
        context = req.environ["nova.context"]
        context.can(events.see_policies.POLICY_ROOT % "create", target={})
        req.environ["nova.context"] = context.elevated()
        return create(self, req, **arguments)

    events.ServerExternalEventsController.create = create_in_any_project

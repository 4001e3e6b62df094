"""Let an account without the role admin report events of servers, if the policy allows it. Nova would look only in its own project."""

import functools
from typing import Any

from nova.api.openstack.compute.server_external_events import ServerExternalEventsController
from nova.policies.server_external_events import POLICY_ROOT

create = ServerExternalEventsController.create


@functools.wraps(create)
def create_in_any_project(self: Any, req: Any, **arguments: Any) -> Any:
    context = req.environ["nova.context"]
    context.can(POLICY_ROOT % "create", target={})
    req.environ["nova.context"] = context.elevated()
    return create(self, req, **arguments)


ServerExternalEventsController.create = create_in_any_project

"""Before the scheduler claims room for a new or resized server, it asks the service capacity whether that leaves room for a failure."""

from typing import Any

from after_import import after_import

SOCKET = "/run/openstack-ha-capacity/socket"
# Without a sign for so long, it hangs. Chosen.
SECONDS = 120
REFUSED = (
    "The cloud is full. Its last room is kept for restarting servers after a failure. "
    "Choose a smaller flavor, delete a server, or ask your operator."
)


class Session:
    """One request. The others wait until it ends."""

    def __init__(self) -> None:
        self.connection: Any = None
        self.is_broken = self.has_refused = False

    def allows(self, question: bytes) -> bool:
        # Not before eventlet has patched it.
        import socket

        if not self.connection:
            self.connection = socket.socket(socket.AF_UNIX)
            self.connection.settimeout(SECONDS)
            self.connection.connect(SOCKET)
        self.connection.sendall(question + b"\n")
        while (answer := self.connection.recv(1)) == b".":
            pass
        if answer not in (b"y", b"n"):
            raise OSError("it has not answered")
        self.has_refused = answer == b"n"
        return not self.has_refused


@after_import("nova.scheduler.manager")
def keep_reserve(module: Any) -> None:
    from oslo_serialization import jsonutils

    schedule, claim = module.SchedulerManager._schedule, module.utils.claim_resources
    sessions: dict[int, Session] = {}

    def schedule_in_session(self: Any, context: Any, spec_obj: Any, *args: Any, **kwargs: Any) -> Any:
        # A migration or an evacuation names the host that the server leaves. Those may use the reserve.
        if ("ignore_hosts" in spec_obj and spec_obj.ignore_hosts) or module.utils.request_is_rebuild(spec_obj):
            return schedule(self, context, spec_obj, *args, **kwargs)
        session = sessions[id(spec_obj)] = Session()
        try:
            return schedule(self, context, spec_obj, *args, **kwargs)
        except module.exception.NoValidHost:
            if session.has_refused:
                raise module.exception.NoValidHost(reason=REFUSED) from None
            raise
        finally:
            del sessions[id(spec_obj)]
            if session.connection:
                session.connection.close()

    def claim_if_allowed(ctx: Any, client: Any, spec_obj: Any, instance_uuid: str, alloc_req: Any, **kwargs: Any) -> bool:
        session = sessions.get(id(spec_obj))
        if session and not session.is_broken:
            question = {
                "server": instance_uuid,
                "user": ctx.user_id,
                "providers": list(alloc_req["allocations"]),
                "spec": spec_obj.obj_to_primitive(),
            }
            try:
                if not session.allows(jsonutils.dump_as_bytes(question)):
                    return False
            except OSError as error:
                # A cloud that boots nothing is worse than one that says that its reserve is gone.
                module.LOG.error("The reserve is not checked for the server %s: %s: %s", instance_uuid, SOCKET, error)
                session.is_broken, session.has_refused = True, False
        return bool(claim(ctx, client, spec_obj, instance_uuid, alloc_req, **kwargs))

    module.SchedulerManager._schedule = schedule_in_session
    module.utils.claim_resources = claim_if_allowed

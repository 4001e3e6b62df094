"""Send old requests to Debian's nova-compute, and print those that reach Nova's manager."""

from unittest import mock

import nova.cmd.compute  # noqa: F401
from nova import context, objects, rpc

REQUESTS = ("stop_instance", "shelve_instance", "shelve_offload_instance", "rescue_instance", "start_instance")


def main() -> None:
    objects.register_all()
    from nova.compute.manager import ComputeManager

    manager = ComputeManager.__new__(ComputeManager)
    manager.host, manager.driver = "here", mock.Mock()
    with mock.patch.object(rpc, "TRANSPORT"), mock.patch.object(rpc.messaging, "get_rpc_server") as get_server:
        rpc.get_server(None, [manager])
    dispatcher = rpc.dispatcher.RPCDispatcher(get_server.call_args.args[2], None)
    for host in ("here", "elsewhere"):
        for name in REQUESTS:
            server = objects.Instance(uuid="7b4f0c1e-52a3-4c0b-9a55-0d6c3f1e8a21", host="here")
            message = {"method": name, "version": "6.0", "args": {"instance": server}}
            with (
                mock.patch.object(objects.Instance, "get_by_uuid", return_value=objects.Instance(host=host)),
                mock.patch.object(ComputeManager, name) as method,
            ):
                dispatcher.dispatch(mock.Mock(message=message, ctxt=context.get_admin_context(), client_timeout=0))
            if method.called:
                print(f"reached: {name} {host}")


main()

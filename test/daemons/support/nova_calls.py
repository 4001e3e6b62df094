"""Call code of Nova and oslo.messaging that no other test reaches, and print what its patches make of it."""

import json
from contextlib import suppress
from unittest import mock

import nova.cmd.compute  # noqa: F401
from nova import context, exception, objects, service
from nova.image import glance
from oslo_messaging._drivers import amqpdriver

objects.register_all()


def location():
    try:
        return glance._translate_to_glance({"properties": {"location": "rbd://pool/image"}})
    except exception.Forbidden:
        return "refused"


def event_is_elevated():
    from nova.api.openstack import api_version_request, wsgi
    from nova.api.openstack.compute.server_external_events import ServerExternalEventsController

    request = wsgi.Request.blank("/")
    request.api_version_request = api_version_request.APIVersionRequest("2.1")
    request.environ["nova.context"] = context.RequestContext("user", "project", is_admin=False)
    body = {"events": [{"name": "network-changed", "server_uuid": "7b4f0c1e-52a3-4c0b-9a55-0d6c3f1e8a21"}]}
    with (
        mock.patch.object(context.RequestContext, "can"),
        mock.patch.object(objects.InstanceMappingList, "get_by_instance_uuids", side_effect=InterruptedError) as find,
    ):
        try:
            ServerExternalEventsController.create(mock.Mock(), request, body=body)
        except Exception:
            return find.call_args.args[0].is_admin


def starts_beside_a_copy():
    """The destination of its unfinished live migration doesn't answer."""
    daemon = mock.Mock(**{"manager.host": "here", "manager.init_host.side_effect": InterruptedError})
    start = daemon.manager._init_instance
    with mock.patch.object(objects.Service, "get_by_host_and_binary"), suppress(InterruptedError):
        service.Service.start(daemon)
    with (
        mock.patch.object(objects.MigrationList, "get_by_filters", return_value=[mock.Mock(dest_compute="there")]),
        mock.patch.object(objects.Service, "get_by_compute_host", return_value=mock.Mock(disabled_reason=None, forced_down=False)),
        mock.patch("nova.rpc.get_client", **{"return_value.call.side_effect": amqpdriver.oslo_messaging.MessagingTimeout("")}),
    ):
        daemon.manager._init_instance(None, mock.Mock(host="here"))
    return start.called


def pause():
    waiters = amqpdriver.ReplyWaiters()
    waiters.add("call")
    with mock.patch.object(amqpdriver, "time") as time:
        time.sleep.side_effect = lambda seconds: waiters.put("call", seconds)
        return waiters.get("call", 60)


print(json.dumps({each.__name__: each() for each in (location, event_is_elevated, starts_beside_a_copy, pause)}))

"""Try what an advisory describes on the installed code, and print what happened as JSON. Usage: advisories.py PROBE [ARGUMENT...]"""

import base64
import hashlib
import hmac
import json
import socket
import subprocess
import sys
import tempfile
import threading
import time
import types
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path


def outcome(function, *args, **options):
    try:
        return function(*args, **options)
    except Exception as error:
        return type(error).__name__


def sqlite():
    file = Path(tempfile.mkdtemp(), "service.conf")
    databases = "".join(f"[{name}]\nconnection = sqlite:///{file.parent}/{name}\n" for name in ("api_database", "database"))
    file.write_text(f"[DEFAULT]\ntransport_url = fake:/\n{databases}")
    return str(file)


class Keystone:
    """With the files in /etc/keystone."""

    def __init__(self):
        from keystone.server import wsgi

        del sys.argv[1:]
        self.app = wsgi.initialize_public_application()
        self.admin = self.login("admin", {"project": {"name": "admin", "domain": {"id": "default"}}})

    def call(self, method, path, token=None, body=None, **headers):
        headers = {name.replace("_", "-"): value for name, value in {"X_Auth_Token": token, **headers}.items() if value}
        return self.app.test_client().open(f"/v3/{path}", method=method, json=body, headers=headers)

    def create(self, path, token, kind, **fields):
        return self.call("POST", path, token, {kind: fields}).json[kind]

    def token(self, method, proof, scope=None):
        auth = {"identity": {"methods": [method], method: proof}, **({"scope": scope} if scope else {})}
        return self.call("POST", "auth/tokens", body={"auth": auth}).headers["X-Subject-Token"]

    def login(self, name, scope):
        return self.token("password", {"user": {"name": name, "domain": {"id": "default"}, "password": "secret"}}, scope)

    def member(self):
        name = uuid.uuid4().hex
        project = self.create("projects", self.admin, "project", name=name)["id"]
        user = self.create("users", self.admin, "user", name=name, password="secret")["id"]
        role = self.call("GET", "roles?name=member", self.admin).json["roles"][0]["id"]
        self.call("PUT", f"projects/{project}/users/{user}/roles/{role}", self.admin)
        return types.SimpleNamespace(name=name, id=user, project=project, token=self.login(name, {"project": {"id": project}}))

    def s3_user(self, user, project, **more):
        """Who the object gateway sees behind a key that this user writes."""
        access = uuid.uuid4().hex
        blob = json.dumps({"access": access, "secret": "secret", **more})
        self.create("credentials", user.token, "credential", type="ec2", user_id=user.id, project_id=project, blob=blob)
        signature = base64.b64encode(hmac.digest(b"secret", b"text", hashlib.sha1)).decode()
        signed = {"access": access, "token": base64.b64encode(b"text").decode(), "signature": signature}
        answer = self.call("POST", "s3tokens", self.admin, {"credentials": signed})
        return answer.json["token"]["user"]["id"] if answer.status_code == 200 else answer.status_code

    def after_revocation(self, user):
        token = self.login(user.name, {"project": {"id": user.project}})
        with ThreadPoolExecutor(1) as thread:
            assert thread.submit(self.call, "GET", "auth/tokens", self.admin, X_Subject_Token=token).result().status_code == 200
            assert self.call("DELETE", "auth/tokens", self.admin, X_Subject_Token=token).status_code == 204
            return thread.submit(self.call, "GET", "auth/projects", token).result().status_code

    def overtaken(self, path, first, second):
        """The answer to a request whose thread pauses after the check of its token, while another request runs."""
        from keystone.server.flask.request_processing.middleware.auth_context import AuthContextMiddleware

        fill = AuthContextMiddleware.fill_context

        def pause(middleware, request):
            AuthContextMiddleware.fill_context = fill
            with ThreadPoolExecutor(1) as thread:
                thread.submit(self.call, "GET", path, second).result()
            fill(middleware, request)

        AuthContextMiddleware.fill_context = pause
        return self.call("GET", path, first).status_code


def keystone():
    api = Keystone()
    owner, trustee, other = api.member(), api.member(), api.member()
    keys = f"users/{owner.id}/credentials/OS-EC2"
    key = api.call("POST", keys, owner.token, {"tenant_id": owner.project}).json["credential"]["access"]
    stored = f"credentials/{hashlib.sha256(key.encode()).hexdigest()}"
    made = api.create(f"users/{owner.id}/application_credentials", owner.token, "application_credential", name="robot")
    robot = api.token("application_credential", {"id": made["id"], "secret": made["secret"]})
    parties = {"trustor_user_id": owner.id, "trustee_user_id": trustee.id, "project_id": owner.project}
    trust = api.create("OS-TRUST/trusts", owner.token, "trust", impersonation=True, roles=[{"name": "member"}], **parties)["id"]
    trusted = api.login(trustee.name, {"OS-TRUST:trust": {"id": trust}})
    rescoped = api.token("token", {"id": owner.token}, {"project": {"id": owner.project}})

    moved = {"project_id": other.project, "blob": api.call("GET", stored, owner.token).json["credential"]["blob"]}

    def reads(token, **headers):
        return any(key in api.call("GET", path, token, **headers).text for path in (keys, stored, "credentials"))

    return {
        "loginsRead": [reads(owner.token), reads(rescoped), reads(api.admin), reads(other.token)],
        "delegatesRead": [reads(robot), reads(trusted), reads(robot, X_Service_Token=other.token)],
        "ownKey": api.s3_user(other, other.project) == other.id,
        "ownTrust": api.s3_user(owner, owner.project, trust_id=trust) == owner.id,
        "posesAsOwner": api.s3_user(other, owner.project, trust_id=trust) == owner.id,
        "revoked": api.after_revocation(other),
        "overtaken": api.overtaken(stored, robot, other.token),
        "delegateMoves": api.call("PATCH", stored, robot, {"credential": moved}).status_code,
    }


def glance():
    import glance_store
    import webob
    from glance import context
    from glance.api.v2 import router
    from glance.common import config, wsgi
    from glance.db.sqlalchemy import api, models
    from oslo_config import cfg

    config.parse_args([], default_config_files=[sqlite()])
    glance_store.register_opts(cfg.CONF)
    models.BASE.metadata.create_all(api.get_engine())
    app = router.API(wsgi.APIMapper())

    def call(project, method, path, body=None):
        kind = "openstack-images-v2.1-json-patch" if method == "PATCH" else "json"
        request = webob.Request.blank(f"/images{path}", method=method, content_type=f"application/{kind}")
        request.body = json.dumps(body).encode() if body else b""
        roles = ["member", "reader", *(["admin"] if project == "admin" else [])]
        request.context = context.RequestContext(user_id=project, project_id=project, roles=roles)
        return request.get_response(app)

    def image(project):
        return call(project, "POST", "", {"name": "image"}).json["id"]

    def owner(of):
        return call("admin", "GET", f"/{of}").json["owner"]

    def change(project, op, name, value):
        own = image(project)
        return call(project, "PATCH", f"/{own}", [{"op": op, "path": f"/{name}", "value": value}]).status_code, owner(own)

    usual = [("admin", "add", "owner", "theirs"), ("mine", "add", "os_distro", "debian"), ("mine", "add", "name", "other")]
    return {
        # The answer can be an error even if Glance has made the change.
        "owners": [change("mine", op, "owner", "theirs")[1] for op in ("add", "replace")],
        "allowed": [change(*each)[0] for each in usual],
    }


def download(url):
    from glance.common.scripts import utils

    return outcome(lambda: utils.get_image_data_iter(url)[0].status)


def openrc(name):
    import django.conf
    import openstack_dashboard
    from django.template import Context, Engine

    django.conf.settings.configure()
    file = Path(openstack_dashboard.__file__).parent / "dashboards/project/api_access/templates/api_access/openrc.sh.template"
    template = Engine(libraries={"shellfilter": "horizon.templatetags.shellfilter"}).from_string(file.read_text())
    script = f'{{ {template.render(Context({"tenant_name": name}))}\n}} >/dev/null; printf %s "$OS_PROJECT_NAME"'
    return subprocess.run(["bash", "-c", script], input="password\n", capture_output=True, text=True, check=True).stdout


def rebuild():
    from nova import config, context, objects

    objects.register_all()
    from nova.compute import api
    from nova.db.api import api as cells
    from nova.db.api import models as cell_models
    from nova.db.main import api as db
    from nova.db.main import models

    config.parse_args([""], default_config_files=[sqlite()])
    models.BASE.metadata.create_all(db.get_engine())
    cell_models.BASE.metadata.create_all(cells.get_engine())
    admin = context.get_admin_context()
    cell = objects.CellMapping(admin, uuid=str(uuid.uuid4()), transport_url="fake:/", database_connection=config.CONF.database.connection)
    cell.create()
    compute = api.API()
    # There is no Glance. A rebuild that asks for the image has passed the patch.
    compute._get_image = lambda *_: sys.exit()

    def of(*protocols):
        server = objects.Instance(admin, project_id="mine", user_id="me", vm_state="active", launched_at="2026-01-01T00:00:00Z")
        server.flavor = objects.Flavor(extra_specs={})
        server.create()
        objects.InstanceMapping(admin, instance_uuid=server.uuid, project_id="mine", user_id="me", cell_mapping=cell).create()
        for place, protocol in enumerate(protocols):
            if protocol != "image":
                info = protocol and json.dumps({"driver_volume_type": protocol})
                fields = {"source_type": "volume", "destination_type": "volume", "boot_index": place, "connection_info": info}
                db.block_device_mapping_create(admin, {"instance_uuid": server.uuid, **fields}, legacy=False)
        try:
            return outcome(compute.rebuild, admin, server, "image", "password", reimage_boot_volume=True)
        except SystemExit:
            return "goes on"

    return {
        "unsafe": [of("iscsi"), of("rbd", "fibre_channel"), of("rbd", None)],
        "safe": [of("rbd", "nfs"), of("image", "iscsi")],
    }


def proxy():
    """Nova's console proxy, whose only valid token leads to port 5999."""
    from nova import config, exception, objects

    objects.register_all()
    from nova.console import websocketproxy

    def look_up(_self, _context, token):
        if token != "valid":
            raise exception.InvalidToken(token="***")
        place = {"host": "127.0.0.1", "port": 5999, "tls_port": None, "internal_access_path": None}
        return objects.ConsoleAuthToken(access_url_base="http://cloud/", expires=int(time.time()) + 600, **place)

    config.parse_args([""], default_config_files=[sqlite()])
    handler = websocketproxy.NovaProxyRequestHandler
    handler._get_connect_info = look_up
    websocketproxy.NovaWebSocketProxy(listen_host="127.0.0.1", listen_port=6080, RequestHandlerClass=handler).start_server()


def console():
    server = socket.create_server(("127.0.0.1", 5999))

    def greet():
        while True:
            with server.accept()[0] as client:
                client.sendall(b"RFB")
                client.recv(1)

    def opens(host, origin, token="valid"):
        with socket.create_connection(("127.0.0.1", 6080)) as client:
            headers = (
                f"Host: {host}\r\nOrigin: http://{origin}\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAA"
            )
            client.sendall(f"GET /?token={token} HTTP/1.1\r\n{headers}\r\n\r\n".encode())
            answer = b""
            while b"RFB" not in answer and (more := client.recv(4096)):
                answer += more
            return b"RFB" in answer

    threading.Thread(target=greet, daemon=True).start()
    return [opens("other", "other", "wrong"), opens("other", "other"), opens("cloud", "other"), opens("cloud", "cloud")]


def cinder():
    from cinder import context, objects
    from cinder.common import config

    objects.register_all()
    from cinder.db.sqlalchemy import api as db
    from cinder.db.sqlalchemy import models
    from cinder.message import api, message_field
    from cinder.volume.targets import lio

    config.CONF([], project="cinder", default_config_files=[sqlite()])
    models.BASE.metadata.create_all(db.get_engine())
    mine, theirs = (context.RequestContext(name, name, is_admin=False) for name in ("mine", "theirs"))
    for each in (mine, theirs):
        api.API().create(each, message_field.Action.ATTACH_VOLUME, resource_uuid=each.project_id)

    def seen(by):
        return sorted(each["resource_uuid"] for each in api.API().get_all(by, filters=None))

    def connects(initiator):
        # The image has no LIO. A request that gets to its tool has passed the patch.
        target = object.__new__(lio.LioAdm)
        target._execute = lambda *_, **__: sys.exit()
        volume = {"provider_location": "127.0.0.1:3260,1 iqn.volume 0", "provider_auth": "CHAP user password"}
        try:
            return outcome(target.initialize_connection, volume, {"initiator": initiator})
        except SystemExit:
            return "goes on"

    return {
        "messages": seen(mine),
        "forAdministrators": seen(context.get_admin_context()),
        "initiators": [connects("iqn.1993-08.org.debian:01:ab"), connects("iqn.1993-08.org.debian:01/../x")],
    }


def access_rules(*pairs):
    from keystonemiddleware import auth_token

    return [bool(auth_token._path_matches(*pair.split())) for pair in pairs]


def database(port):
    import pymysql

    def cipher():
        cursor = pymysql.connect(host="127.0.0.1", port=int(port), user="root", ssl={"ca": "/tmp/localhost.pem"}).cursor()
        cursor.execute("SHOW STATUS LIKE 'Ssl_cipher'")
        return "encrypted" if cursor.fetchone()[1] else "clear"

    return outcome(cipher)


print(json.dumps(globals()[sys.argv[1]](*sys.argv[2:])), flush=True)

"""Load Nova's APIs once for all of uWSGI's workers. Nova has to choose its kind of threads before anything else is imported."""

import importlib

from nova import monkey_patch

monkey_patch.patch(backend="threading")
importlib.import_module("nova.api.openstack.wsgi_app")

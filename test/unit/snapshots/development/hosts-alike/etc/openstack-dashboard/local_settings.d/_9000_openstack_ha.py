# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
import os
os.environ.update({"http_proxy":"http://127.0.0.1:9","https_proxy":"http://127.0.0.1:9","no_proxy":"10.77.3.10,10.77.0.10"})
ALLOWED_HOSTS = ["10.77.3.10", "10.77.0.10"]
OPENSTACK_KEYSTONE_URL = "http://10.77.0.10:5000/v3"
OPENSTACK_ENDPOINT_TYPE = "internalURL"
OPENSTACK_KEYSTONE_MULTIDOMAIN_SUPPORT = True
SESSION_ENGINE = "django.contrib.sessions.backends.db"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.mysql",
        "HOST": "10.77.0.10",
        "NAME": "horizon",
        "OPTIONS": {"connect_timeout": 60, "read_timeout": 60, "write_timeout": 60},
        "PASSWORD": "${secret:horizon-db}",
        "USER": "horizon",
    }
}
SECRET_KEY = "${secret:horizon}"
FILE_UPLOAD_TEMP_DIR = "/var/tmp"
HORIZON_IMAGES_UPLOAD_MODE = "direct"
OPENSTACK_ENABLE_PASSWORD_RETRIEVE = True
SESSION_TIMEOUT = 3600
WEBROOT = "/horizon/"
LOGIN_URL = "/horizon/auth/login/"
LOGOUT_URL = "/horizon/auth/logout/"
LOGIN_REDIRECT_URL = "/horizon/"
STATIC_URL = "/horizon/static/"
CSRF_COOKIE_SECURE = False
SESSION_COOKIE_SECURE = False

# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
import os
os.environ.update({"http_proxy":"http://127.0.0.1:9","https_proxy":"http://127.0.0.1:9","no_proxy":"198.51.100.250,172.20.0.250,cloud.north.example","REQUESTS_CA_BUNDLE":"/etc/ssl/certs"})
ALLOWED_HOSTS = ["198.51.100.250", "172.20.0.250", "cloud.north.example"]
OPENSTACK_KEYSTONE_URL = "https://172.20.0.250:5000/v3"
OPENSTACK_ENDPOINT_TYPE = "internalURL"
OPENSTACK_KEYSTONE_MULTIDOMAIN_SUPPORT = True
OPENSTACK_CINDER_FEATURES = {"enable_backup": True}
OPENSTACK_MANILA_FEATURES = {"enabled_share_protocols": ["CephFS"]}
SESSION_ENGINE = "django.contrib.sessions.backends.db"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.mysql",
        "HOST": "172.20.0.250",
        "NAME": "horizon",
        "OPTIONS": {"connect_timeout": 120, "read_timeout": 120, "write_timeout": 120},
        "PASSWORD": "${secret:horizon-db}",
        "USER": "horizon",
    }
}
SECRET_KEY = "${secret:horizon}"
DATABASES["default"]["OPTIONS"].update(read_default_file="/etc/openstack-dashboard/local_settings.d/database.cnf")
ENFORCE_PASSWORD_CHECK = True
HORIZON_CONFIG["disable_password_reveal"] = True
HORIZON_CONFIG["password_validator"] = {"regex": ".{8,}", "help_text": "Use 8 or more characters."}
FILE_UPLOAD_TEMP_DIR = "/var/tmp"
HORIZON_IMAGES_UPLOAD_MODE = "direct"
OPENSTACK_ENABLE_PASSWORD_RETRIEVE = True
SESSION_TIMEOUT = 5400
WEBROOT = "/horizon/"
LOGIN_URL = "/horizon/auth/login/"
LOGOUT_URL = "/horizon/auth/logout/"
LOGIN_REDIRECT_URL = "/horizon/"
STATIC_URL = "/horizon/static/"
CSRF_COOKIE_SECURE = True
SESSION_COOKIE_SECURE = True
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")

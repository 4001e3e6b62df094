class ClientException(Exception):
    """The base of keystoneauth's errors."""

# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
tls_client_config:
  cert_file: /etc/ssl/openstack-ha/controller-prometheus.pem
  key_file: /etc/ssl/openstack-ha/controller-prometheus.pem
  ca_file: /etc/ssl/openstack-ha/trust-controllers.pem
tls_server_config:
  cert_file: /etc/ssl/openstack-ha/controller-prometheus.pem
  key_file: /etc/ssl/openstack-ha/controller-prometheus.pem
  client_auth_type: RequireAndVerifyClientCert
  client_ca_file: /etc/ssl/openstack-ha/trust-controllers.pem

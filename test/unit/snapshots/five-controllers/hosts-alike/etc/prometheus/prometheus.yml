# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
global:
  evaluation_interval: 30s
  scrape_interval: 30s
  scrape_timeout: 25s
alerting:
  alertmanagers:
    - scheme: https
      tls_config:
        ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
        cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
        key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      static_configs:
        - targets:
            - 172.20.0.11:19093
            - 172.20.0.12:19093
            - 172.20.0.13:19093
            - 172.20.0.14:19093
            - 172.20.1.5:19093
rule_files:
  - /etc/prometheus/alerts.yml
scrape_configs:
  - job_name: openstack-ha-haproxy
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.11:18405
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:18405
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:18405
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:18405
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:18405
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-rabbitmq
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.11:25692
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:25692
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:25692
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:25692
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:25692
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-ceph
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.13:19283
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:19283
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:19283
        labels:
          cloud: north-5
          host: echo
      - targets:
          - 172.20.0.22:19283
        labels:
          cloud: north-5
          host: golf
  - job_name: openstack-ha-exporters
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.11:19100
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:19100
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:19100
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:19100
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:19100
        labels:
          cloud: north-5
          host: echo
      - targets:
          - 172.20.0.21:19100
        labels:
          cloud: north-5
          host: foxtrot
      - targets:
          - 172.20.0.22:19100
        labels:
          cloud: north-5
          host: golf
  - job_name: openstack-ha-mariadb-exporter
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.11:19104
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:19104
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:19104
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:19104
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:19104
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-prometheus
    scheme: https
    tls_config:
      ca_file: /etc/ssl/openstack-ha/trust-hosts.pem
      cert_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
      key_file: /etc/ssl/openstack-ha/scraper-prometheus.pem
    static_configs:
      - targets:
          - 172.20.0.11:19093
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:19093
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:19093
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:19093
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:19093
        labels:
          cloud: north-5
          host: echo

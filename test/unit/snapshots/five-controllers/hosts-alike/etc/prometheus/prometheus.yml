# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
global:
  evaluation_interval: 30s
  scrape_interval: 30s
  scrape_timeout: 25s
alerting:
  alertmanagers:
    - static_configs:
        - targets:
            - 172.20.0.11:9093
            - 172.20.0.12:9093
            - 172.20.0.13:9093
            - 172.20.0.14:9093
            - 172.20.1.5:9093
rule_files:
  - /etc/prometheus/alerts.yml
scrape_configs:
  - job_name: openstack-ha-haproxy
    static_configs:
      - targets:
          - 172.20.0.11:8405
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:8405
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:8405
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:8405
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:8405
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-rabbitmq
    static_configs:
      - targets:
          - 172.20.0.11:15692
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:15692
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:15692
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:15692
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:15692
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-ceph
    static_configs:
      - targets:
          - 172.20.0.13:9283
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:9283
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:9283
        labels:
          cloud: north-5
          host: echo
      - targets:
          - 172.20.0.22:9283
        labels:
          cloud: north-5
          host: golf
  - job_name: openstack-ha-exporters
    static_configs:
      - targets:
          - 172.20.0.11:9100
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:9100
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:9100
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:9100
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:9100
        labels:
          cloud: north-5
          host: echo
      - targets:
          - 172.20.0.21:9100
        labels:
          cloud: north-5
          host: foxtrot
      - targets:
          - 172.20.0.22:9100
        labels:
          cloud: north-5
          host: golf
  - job_name: openstack-ha-mariadb-exporter
    static_configs:
      - targets:
          - 172.20.0.11:9104
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:9104
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:9104
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:9104
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:9104
        labels:
          cloud: north-5
          host: echo
  - job_name: openstack-ha-prometheus
    static_configs:
      - targets:
          - 172.20.0.11:9093
        labels:
          cloud: north-5
          host: alpha
      - targets:
          - 172.20.0.12:9093
        labels:
          cloud: north-5
          host: bravo-2
      - targets:
          - 172.20.0.13:9093
        labels:
          cloud: north-5
          host: charlie
      - targets:
          - 172.20.0.14:9093
        labels:
          cloud: north-5
          host: delta
      - targets:
          - 172.20.1.5:9093
        labels:
          cloud: north-5
          host: echo

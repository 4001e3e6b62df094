# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
route:
  receiver: _nobody
  group_by:
    - cloud
    - alertname
  group_interval: 1m
  routes:
    - receiver: team
      matchers:
        - severity =~ "critical|warning"
      continue: true
    - receiver: on-call
      matchers:
        - severity =~ "critical|critical"
      continue: true
inhibit_rules:
  - source_matchers:
      - alertname = HostDown
    target_matchers:
      - alertname != HostDown
    equal:
      - host
receivers:
  - name: _nobody
  - name: team
    email_configs:
      - to: ops@north.example
        from: cloud@north.example
        smarthost: mail.north.example:25
        hello: cloud.north.example
        require_tls: false
        send_resolved: true
  - name: on-call
    webhook_configs:
      - url: https://pager.north.example/alerts
        send_resolved: true

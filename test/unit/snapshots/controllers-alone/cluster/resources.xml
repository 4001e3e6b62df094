<resources>
  <primitive id="fence-ctl1" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-ctl1-parameters">
      <nvpair id="fence-ctl1-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-ctl1-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-ctl1-parameters-ip" name="ip" value="10.81.0.111"/>
      <nvpair id="fence-ctl1-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-ctl1-parameters-ipmitool_timeout" name="ipmitool_timeout" value="1"/>
      <nvpair id="fence-ctl1-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-ctl1-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-ctl1-parameters-pcmk_host_list" name="pcmk_host_list" value="ctl1"/>
      <nvpair id="fence-ctl1-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-ctl1-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-ctl1-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-ctl1-parameters-power_timeout" name="power_timeout" value="15"/>
      <nvpair id="fence-ctl1-parameters-power_wait" name="power_wait" value="0"/>
      <nvpair id="fence-ctl1-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-ctl1-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-ctl1-start-0s" name="start" interval="0s" timeout="60s"/>
      <op id="fence-ctl1-stop-0s" name="stop" interval="0s" timeout="60s"/>
    </operations>
  </primitive>
  <primitive id="fence-ctl2" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-ctl2-parameters">
      <nvpair id="fence-ctl2-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-ctl2-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-ctl2-parameters-ip" name="ip" value="10.81.0.112"/>
      <nvpair id="fence-ctl2-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-ctl2-parameters-ipmitool_timeout" name="ipmitool_timeout" value="1"/>
      <nvpair id="fence-ctl2-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-ctl2-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-ctl2-parameters-pcmk_host_list" name="pcmk_host_list" value="ctl2"/>
      <nvpair id="fence-ctl2-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-ctl2-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-ctl2-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-ctl2-parameters-power_timeout" name="power_timeout" value="15"/>
      <nvpair id="fence-ctl2-parameters-power_wait" name="power_wait" value="0"/>
      <nvpair id="fence-ctl2-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-ctl2-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-ctl2-start-0s" name="start" interval="0s" timeout="60s"/>
      <op id="fence-ctl2-stop-0s" name="stop" interval="0s" timeout="60s"/>
    </operations>
  </primitive>
  <primitive id="fence-ctl3" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-ctl3-parameters">
      <nvpair id="fence-ctl3-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-ctl3-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-ctl3-parameters-ip" name="ip" value="10.81.0.113"/>
      <nvpair id="fence-ctl3-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-ctl3-parameters-ipmitool_timeout" name="ipmitool_timeout" value="1"/>
      <nvpair id="fence-ctl3-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-ctl3-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-ctl3-parameters-pcmk_host_list" name="pcmk_host_list" value="ctl3"/>
      <nvpair id="fence-ctl3-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-ctl3-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-ctl3-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-ctl3-parameters-power_timeout" name="power_timeout" value="15"/>
      <nvpair id="fence-ctl3-parameters-power_wait" name="power_wait" value="0"/>
      <nvpair id="fence-ctl3-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-ctl3-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-ctl3-start-0s" name="start" interval="0s" timeout="60s"/>
      <op id="fence-ctl3-stop-0s" name="stop" interval="0s" timeout="60s"/>
    </operations>
  </primitive>
  <primitive id="fence-silent" class="stonith" type="fence_silent">
    <instance_attributes id="fence-silent-parameters">
      <nvpair id="fence-silent-parameters-pcmk_host_map" name="pcmk_host_map" value="ctl1:10.81.0.11,10.81.2.11,10.81.3.11,10.81.0.111;ctl2:10.81.0.12,10.81.2.12,10.81.3.12,10.81.0.112;ctl3:10.81.0.13,10.81.2.13,10.81.3.13,10.81.0.113"/>
      <nvpair id="fence-silent-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-silent-parameters-seconds" name="seconds" value="1"/>
    </instance_attributes>
    <operations>
      <op id="fence-silent-start-0s" name="start" interval="0s" timeout="60s"/>
      <op id="fence-silent-stop-0s" name="stop" interval="0s" timeout="60s"/>
    </operations>
  </primitive>
  <primitive id="vip-internal" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="vip-internal-parameters">
      <nvpair id="vip-internal-parameters-arp_bg" name="arp_bg" value="true"/>
      <nvpair id="vip-internal-parameters-arp_count" name="arp_count" value="5"/>
      <nvpair id="vip-internal-parameters-arp_count_refresh" name="arp_count_refresh" value="1"/>
      <nvpair id="vip-internal-parameters-arp_interval" name="arp_interval" value="50"/>
      <nvpair id="vip-internal-parameters-cidr_netmask" name="cidr_netmask" value="24"/>
      <nvpair id="vip-internal-parameters-ip" name="ip" value="10.81.0.10"/>
      <nvpair id="vip-internal-parameters-nic" name="nic" value="mgmt0"/>
    </instance_attributes>
    <operations>
      <op id="vip-internal-monitor-10s" name="monitor" interval="10s" timeout="20s"/>
      <op id="vip-internal-start-0s" name="start" interval="0s" timeout="20s"/>
      <op id="vip-internal-stop-0s" name="stop" interval="0s" timeout="20s"/>
    </operations>
  </primitive>
  <primitive id="vip-public" class="ocf" provider="heartbeat" type="IPaddr2">
    <meta_attributes id="vip-public-meta">
      <nvpair id="vip-public-meta-resource-stickiness" name="resource-stickiness" value="1000"/>
    </meta_attributes>
    <instance_attributes id="vip-public-parameters">
      <nvpair id="vip-public-parameters-arp_bg" name="arp_bg" value="true"/>
      <nvpair id="vip-public-parameters-arp_count" name="arp_count" value="5"/>
      <nvpair id="vip-public-parameters-arp_count_refresh" name="arp_count_refresh" value="1"/>
      <nvpair id="vip-public-parameters-arp_interval" name="arp_interval" value="50"/>
      <nvpair id="vip-public-parameters-cidr_netmask" name="cidr_netmask" value="24"/>
      <nvpair id="vip-public-parameters-ip" name="ip" value="10.81.3.10"/>
      <nvpair id="vip-public-parameters-nic" name="nic" value="ext0"/>
    </instance_attributes>
    <operations>
      <op id="vip-public-monitor-10s" name="monitor" interval="10s" timeout="20s"/>
      <op id="vip-public-start-0s" name="start" interval="0s" timeout="20s"/>
      <op id="vip-public-stop-0s" name="stop" interval="0s" timeout="20s"/>
    </operations>
  </primitive>
  <clone id="haproxy-clone">
    <primitive id="haproxy" class="systemd" type="haproxy">
      <operations>
        <op id="haproxy-monitor-10s" name="monitor" interval="10s" timeout="20s"/>
        <op id="haproxy-start-0s" name="start" interval="0s" timeout="20s"/>
        <op id="haproxy-stop-0s" name="stop" interval="0s" timeout="20s" on-fail="ignore"/>
      </operations>
    </primitive>
  </clone>
  <clone id="galera-clone">
    <meta_attributes id="galera-clone-meta">
      <nvpair id="galera-clone-meta-interleave" name="interleave" value="true"/>
      <nvpair id="galera-clone-meta-promotable" name="promotable" value="true"/>
      <nvpair id="galera-clone-meta-promoted-max" name="promoted-max" value="3"/>
    </meta_attributes>
    <primitive id="galera" class="ocf" provider="heartbeat" type="galera">
      <instance_attributes id="galera-parameters">
        <nvpair id="galera-parameters-binary" name="binary" value="/usr/bin/mariadbd-safe"/>
        <nvpair id="galera-parameters-client_binary" name="client_binary" value="/usr/bin/mariadb"/>
        <nvpair id="galera-parameters-cluster_host_map" name="cluster_host_map" value="ctl1:10.81.0.11;ctl2:10.81.0.12;ctl3:10.81.0.13"/>
        <nvpair id="galera-parameters-config" name="config" value="/etc/mysql/my.cnf"/>
        <nvpair id="galera-parameters-log" name="log" value="/var/log/mysql/error.log"/>
        <nvpair id="galera-parameters-pid" name="pid" value="/run/mysqld/mysqld.pid"/>
        <nvpair id="galera-parameters-socket" name="socket" value="/run/mysqld/mysqld.sock"/>
        <nvpair id="galera-parameters-wsrep_cluster_address" name="wsrep_cluster_address" value="gcomm://10.81.0.11,10.81.0.12,10.81.0.13"/>
      </instance_attributes>
      <operations>
        <op id="galera-monitor-promoted" name="monitor" interval="30s" timeout="30s" role="Promoted"/>
        <op id="galera-monitor-unpromoted" name="monitor" interval="3s" timeout="120s" role="Unpromoted"/>
        <op id="galera-promote-0s" name="promote" interval="0s" timeout="300s"/>
        <op id="galera-demote-0s" name="demote" interval="0s" timeout="120s"/>
        <op id="galera-start-0s" name="start" interval="0s" timeout="600s"/>
        <op id="galera-stop-0s" name="stop" interval="0s" timeout="120s"/>
      </operations>
    </primitive>
  </clone>
</resources>

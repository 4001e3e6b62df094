<resources>
  <primitive id="fence-alpha" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-alpha-parameters">
      <nvpair id="fence-alpha-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-alpha-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-alpha-parameters-ip" name="ip" value="172.20.0.211"/>
      <nvpair id="fence-alpha-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-alpha-parameters-ipmitool_timeout" name="ipmitool_timeout" value="3"/>
      <nvpair id="fence-alpha-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-alpha-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-alpha-parameters-pcmk_host_list" name="pcmk_host_list" value="alpha"/>
      <nvpair id="fence-alpha-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-alpha-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-alpha-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-alpha-parameters-power_timeout" name="power_timeout" value="80"/>
      <nvpair id="fence-alpha-parameters-power_wait" name="power_wait" value="4"/>
      <nvpair id="fence-alpha-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-alpha-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-alpha-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-alpha-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="fence-bravo-2" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-bravo-2-parameters">
      <nvpair id="fence-bravo-2-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-bravo-2-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-bravo-2-parameters-ip" name="ip" value="172.20.0.212"/>
      <nvpair id="fence-bravo-2-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-bravo-2-parameters-ipmitool_timeout" name="ipmitool_timeout" value="3"/>
      <nvpair id="fence-bravo-2-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-bravo-2-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-bravo-2-parameters-pcmk_host_list" name="pcmk_host_list" value="bravo-2"/>
      <nvpair id="fence-bravo-2-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-bravo-2-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-bravo-2-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-bravo-2-parameters-power_timeout" name="power_timeout" value="80"/>
      <nvpair id="fence-bravo-2-parameters-power_wait" name="power_wait" value="4"/>
      <nvpair id="fence-bravo-2-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-bravo-2-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-bravo-2-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-bravo-2-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="fence-charlie" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-charlie-parameters">
      <nvpair id="fence-charlie-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-charlie-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-charlie-parameters-ip" name="ip" value="172.20.0.213"/>
      <nvpair id="fence-charlie-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-charlie-parameters-ipmitool_timeout" name="ipmitool_timeout" value="3"/>
      <nvpair id="fence-charlie-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-charlie-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-charlie-parameters-pcmk_host_list" name="pcmk_host_list" value="charlie"/>
      <nvpair id="fence-charlie-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-charlie-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-charlie-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-charlie-parameters-power_timeout" name="power_timeout" value="80"/>
      <nvpair id="fence-charlie-parameters-power_wait" name="power_wait" value="4"/>
      <nvpair id="fence-charlie-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-charlie-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-charlie-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-charlie-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="fence-delta" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-delta-parameters">
      <nvpair id="fence-delta-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-delta-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-delta-parameters-ip" name="ip" value="172.20.0.214"/>
      <nvpair id="fence-delta-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-delta-parameters-ipmitool_timeout" name="ipmitool_timeout" value="3"/>
      <nvpair id="fence-delta-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-delta-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-delta-parameters-pcmk_host_list" name="pcmk_host_list" value="delta"/>
      <nvpair id="fence-delta-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-delta-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-delta-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-delta-parameters-power_timeout" name="power_timeout" value="80"/>
      <nvpair id="fence-delta-parameters-power_wait" name="power_wait" value="4"/>
      <nvpair id="fence-delta-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-delta-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-delta-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-delta-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="fence-echo" class="stonith" type="fence_ipmilan_async">
    <instance_attributes id="fence-echo-parameters">
      <nvpair id="fence-echo-parameters-cipher" name="cipher" value="3"/>
      <nvpair id="fence-echo-parameters-disable_timeout" name="disable_timeout" value="0"/>
      <nvpair id="fence-echo-parameters-ip" name="ip" value="172.20.1.205"/>
      <nvpair id="fence-echo-parameters-ipmitool_path" name="ipmitool_path" value="/usr/local/lib/openstack-ha/ipmitool"/>
      <nvpair id="fence-echo-parameters-ipmitool_timeout" name="ipmitool_timeout" value="3"/>
      <nvpair id="fence-echo-parameters-ipport" name="ipport" value="623"/>
      <nvpair id="fence-echo-parameters-lanplus" name="lanplus" value="1"/>
      <nvpair id="fence-echo-parameters-pcmk_host_list" name="pcmk_host_list" value="echo"/>
      <nvpair id="fence-echo-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-echo-parameters-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
      <nvpair id="fence-echo-parameters-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
      <nvpair id="fence-echo-parameters-power_timeout" name="power_timeout" value="80"/>
      <nvpair id="fence-echo-parameters-power_wait" name="power_wait" value="4"/>
      <nvpair id="fence-echo-parameters-retry_on" name="retry_on" value="2"/>
      <nvpair id="fence-echo-parameters-username" name="username" value="admin"/>
    </instance_attributes>
    <operations>
      <op id="fence-echo-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-echo-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="fence-silent" class="stonith" type="fence_silent">
    <instance_attributes id="fence-silent-parameters">
      <nvpair id="fence-silent-parameters-pcmk_host_map" name="pcmk_host_map" value="alpha:172.20.0.11,172.20.8.11,198.51.100.11,172.20.0.211;bravo-2:172.20.0.12,172.20.8.12,198.51.100.12,172.20.0.212;charlie:172.20.0.13,172.20.8.13,198.51.100.13,172.20.0.213;delta:172.20.0.14,172.20.8.14,198.51.100.14,172.20.0.214;echo:172.20.1.5,172.20.9.5,198.51.100.55,172.20.1.205"/>
      <nvpair id="fence-silent-parameters-pcmk_monitor_action" name="pcmk_monitor_action" value="metadata"/>
      <nvpair id="fence-silent-parameters-seconds" name="seconds" value="6"/>
    </instance_attributes>
    <operations>
      <op id="fence-silent-start-0s" name="start" interval="0s" timeout="120s"/>
      <op id="fence-silent-stop-0s" name="stop" interval="0s" timeout="120s"/>
    </operations>
  </primitive>
  <primitive id="vip-internal" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="vip-internal-parameters">
      <nvpair id="vip-internal-parameters-arp_bg" name="arp_bg" value="true"/>
      <nvpair id="vip-internal-parameters-arp_count" name="arp_count" value="5"/>
      <nvpair id="vip-internal-parameters-arp_count_refresh" name="arp_count_refresh" value="1"/>
      <nvpair id="vip-internal-parameters-arp_interval" name="arp_interval" value="50"/>
      <nvpair id="vip-internal-parameters-cidr_netmask" name="cidr_netmask" value="22"/>
      <nvpair id="vip-internal-parameters-ip" name="ip" value="172.20.0.250"/>
      <nvpair id="vip-internal-parameters-nic" name="nic" value="mgmt0"/>
    </instance_attributes>
    <operations>
      <op id="vip-internal-monitor-14s" name="monitor" interval="14s" timeout="40s"/>
      <op id="vip-internal-start-0s" name="start" interval="0s" timeout="40s"/>
      <op id="vip-internal-stop-0s" name="stop" interval="0s" timeout="40s"/>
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
      <nvpair id="vip-public-parameters-ip" name="ip" value="198.51.100.250"/>
      <nvpair id="vip-public-parameters-nic" name="nic" value="ext0"/>
    </instance_attributes>
    <operations>
      <op id="vip-public-monitor-14s" name="monitor" interval="14s" timeout="40s"/>
      <op id="vip-public-start-0s" name="start" interval="0s" timeout="40s"/>
      <op id="vip-public-stop-0s" name="stop" interval="0s" timeout="40s"/>
    </operations>
  </primitive>
  <clone id="haproxy-clone">
    <primitive id="haproxy" class="systemd" type="haproxy">
      <operations>
        <op id="haproxy-monitor-14s" name="monitor" interval="14s" timeout="90s"/>
        <op id="haproxy-start-0s" name="start" interval="0s" timeout="90s"/>
        <op id="haproxy-stop-0s" name="stop" interval="0s" timeout="90s" on-fail="ignore"/>
      </operations>
    </primitive>
  </clone>
  <clone id="galera-clone">
    <meta_attributes id="galera-clone-meta">
      <nvpair id="galera-clone-meta-interleave" name="interleave" value="true"/>
      <nvpair id="galera-clone-meta-promotable" name="promotable" value="true"/>
      <nvpair id="galera-clone-meta-promoted-max" name="promoted-max" value="5"/>
    </meta_attributes>
    <primitive id="galera" class="ocf" provider="heartbeat" type="galera">
      <instance_attributes id="galera-parameters">
        <nvpair id="galera-parameters-binary" name="binary" value="/usr/bin/mariadbd-safe"/>
        <nvpair id="galera-parameters-client_binary" name="client_binary" value="/usr/bin/mariadb"/>
        <nvpair id="galera-parameters-cluster_host_map" name="cluster_host_map" value="alpha:172.20.0.11;bravo-2:172.20.0.12;charlie:172.20.0.13;delta:172.20.0.14;echo:172.20.1.5"/>
        <nvpair id="galera-parameters-config" name="config" value="/etc/mysql/my.cnf"/>
        <nvpair id="galera-parameters-log" name="log" value="/var/log/mysql/error.log"/>
        <nvpair id="galera-parameters-pid" name="pid" value="/run/mysqld/mysqld.pid"/>
        <nvpair id="galera-parameters-socket" name="socket" value="/run/mysqld/mysqld.sock"/>
        <nvpair id="galera-parameters-wsrep_cluster_address" name="wsrep_cluster_address" value="gcomm://172.20.0.11,172.20.0.12,172.20.0.13,172.20.0.14,172.20.1.5"/>
      </instance_attributes>
      <operations>
        <op id="galera-monitor-promoted" name="monitor" interval="60s" timeout="60s" role="Promoted"/>
        <op id="galera-monitor-unpromoted" name="monitor" interval="3s" timeout="240s" role="Unpromoted"/>
        <op id="galera-promote-0s" name="promote" interval="0s" timeout="1800s"/>
        <op id="galera-demote-0s" name="demote" interval="0s" timeout="240s"/>
        <op id="galera-start-0s" name="start" interval="0s" timeout="1200s"/>
        <op id="galera-stop-0s" name="stop" interval="0s" timeout="240s"/>
      </operations>
    </primitive>
  </clone>
  <primitive id="manila-share" class="systemd" type="manila-share">
    <operations>
      <op id="manila-share-monitor-10s" name="monitor" interval="10s" timeout="240s"/>
      <op id="manila-share-start-0s" name="start" interval="0s" timeout="240s"/>
      <op id="manila-share-stop-0s" name="stop" interval="0s" timeout="240s"/>
    </operations>
  </primitive>
</resources>

import test from "ava";
import { scriptPath } from "../../components/util/paths";
import { output } from "./support/tiny-lab";

// lab.uplink on a simulated machine, whose default route leads to the namespace "world". No packet leaves these namespaces.

const networks = {
  management: { cidr: "10.88.0.0/24", mtu: 1500, address: "10.88.0.1" },
  external: { cidr: "10.88.3.0/24", mtu: 1500, address: "10.88.3.1" },
};

const SCRIPT = `
mount -t tmpfs none /run
mount -t tmpfs none /mnt
export OPENSTACK_HA_STATE=/mnt/state OPENSTACK_HA_CACHE=/mnt/cache
lab() { LAB_SPEC=$(jq ".uplink = $1" <<<"$SPEC") "$LAB" network "\${@:2}" >&2; }
try() { ip netns exec "$2" ping -c 1 -W 2 "$3" >&2 && echo "$1: yes" || echo "$1: no"; }
state() { /usr/sbin/nft list ruleset; grep -r . /proc/sys/net/ipv4/conf/{all,wan}/forwarding; }

echo 0 >/proc/sys/net/ipv4/ip_forward
ip netns add world
ip link add wan up type veth peer name wan netns world
ip address add 192.0.2.2/24 dev wan
ip -n world link set wan up
for address in 192.0.2.1/24 198.51.100.1 169.254.7.7; do ip -n world address add $address dev wan; done
ip route add default via 192.0.2.1
before=$(state)

lab null
ip -n osha-uplinktest address add 10.88.3.50/24 dev br-ext
ip -n osha-uplinktest route add default via 10.88.3.1
try "without" osha-uplinktest 198.51.100.1
lab true
lab true
try "with" osha-uplinktest 198.51.100.1
try "link-local" osha-uplinktest 169.254.7.7
ip -n world route add 10.88.0.0/16 via 192.0.2.2
try "from outside" world 10.88.3.50
lab null
try "switched off" osha-uplinktest 198.51.100.1
lab true
lab true --delete
diff <(echo "$before") <(state)`;

test("an uplink lets servers out and nobody in, and leaves the machine as it was", async (t) => {
  const SPEC = JSON.stringify({ name: "uplinktest", tag: "st3", networks });
  const env = { ...process.env, LAB: scriptPath("lab/lab"), SPEC };
  t.is(
    await output("unshare", ["--net", "--mount", "bash", "-euc", SCRIPT], { env }),
    "without: no\nwith: yes\nlink-local: no\nfrom outside: no\nswitched off: no",
  );
});

import { once } from "node:events";
import { text } from "node:stream/consumers";
import { eventually } from "../../../components/access/openstack";
import { quoted } from "../../../components/util/text";
import type { Image } from "../../unit/support/image";

/** Boots a host's image with Debian's kernel, which has what a container lacks: iSCSI, NFS and the device mapper. */

const SSH =
  "ssh -q -p 2222 -o BatchMode=yes -o ConnectTimeout=60 -o StrictHostKeyChecking=no localhost";

const PREPARE = `set -e
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
hostname >/etc/hostname
systemd-machine-id-setup
printf '%s\\n' '[Match]' Type=ether '[Network]' Address=10.0.2.15/24 >/etc/systemd/network/00-test.network
systemctl unmask systemd-udevd.service systemd-udev-trigger.service
truncate -s 8G /tmp/vda /tmp/vdb
mkdir /tmp/root && mount --bind / /tmp/root`;

// Never KVM: some virtual machines offer one in which no kernel boots.
const BOOT = `qemu-system-x86_64 -accel tcg -m 3G -nodefaults -display none -serial file:/tmp/console -daemonize
-kernel /vmlinuz -initrd /initrd.img -device virtio-rng
-append 'root=root rootfstype=9p rootflags=trans=virtio,cache=loose,msize=512000 rw console=ttyS0 mitigations=off'
-virtfs local,path=/tmp/root,mount_tag=root,security_model=passthrough,multidevs=remap
-drive file=/tmp/vda,format=raw,if=virtio -drive file=/tmp/vdb,format=raw,if=virtio
-nic user,model=virtio,restrict=on,hostfwd=tcp:127.0.0.1:2222-:22`;

export type InMachine = (command: string, input?: string) => Promise<string>;

export function installWithKernel(image: Image, packages: readonly string[]): void {
  image.must(`mkdir -p /etc/initramfs-tools/conf.d /usr/share/initramfs-tools/modules.d
    printf '%s\\n' MODULES=list COMPRESSLEVEL=1 >/etc/initramfs-tools/conf.d/test
    printf '%s\\n' 9p 9pnet_virtio >/usr/share/initramfs-tools/modules.d/test`);
  image.install(["initramfs-tools", "linux-image-amd64", ...packages]);
}

/** It has two empty disks and no way out, and ends with the image. */
export async function boot(image: Image): Promise<InMachine> {
  image.must(PREPARE);
  image.must(BOOT.replaceAll("\n", " "));
  const run: InMachine = async (command, input) => {
    const child = image.start(
      `timeout 1800 ${SSH} ${quoted(`set -eo pipefail; ${command}`)}`,
      input,
    );
    const [output] = await Promise.all([text(child.stdout!), once(child, "close")]);
    if (child.exitCode !== 0) throw new Error(`${command} failed: ${output.slice(-6000)}`);
    return output.trim();
  };
  await eventually("SSH in the emulated machine", 900, () => run("echo ready"), 5000);
  return run;
}

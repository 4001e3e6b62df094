import { Deployment } from "../../../components/engine/deploy";
import { Libvirt } from "../../../components/hosts/libvirt";
import { loadCloud } from "../../../components/config";
import { Secrets } from "../../../components/secrets";
import { Journal } from "../../../components/core/journal";
import { BUILT_IN } from "../../../components/services";

// The first host of a stack on libvirt, up to and including its base: what fits a small machine without KVM.
const { hosts, ...rest } = loadCloud(BUILT_IN);
const cloud = { ...rest, hosts: hosts.slice(0, 1) };
const secrets = new Secrets(cloud);
const machines = new Libvirt("libvirt", { cloud, secrets });
const journal = new Journal({ resources: [], pending: [] });
new Deployment({ cloud, secrets, journal, inCloud: {}, hosts: machines.hosts }).on(
  "base.configure",
);

export = { key: secrets.value("ssh-deployer") };

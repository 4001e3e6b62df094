import { type Fact, type Judge, OFF, repeated, vocabulary } from "../rules/facts";
import type { Section, Setting } from "./parse";

/** Each key and option of qemu-server's schema, and what it means for an import. */

export const DRIVE = /^(ide|sata|scsi|virtio)\d+$/;
export const CARD_MODELS =
  "e1000e? e1000-8254\\w+ i8255\\w+ ne2k_(isa|pci) pcnet rtl8139 virtio vmxnet3";

const key = vocabulary({
  carried: `
    (ide|sata|scsi|virtio|net|ipconfig)\\d+ bios=(ovmf|seabios) boot bootdisk cores description efidisk0 localtime machine memory
    name ostype smp sockets tags vcpus scsihw=(lsi|lsi53c810|megasas|pvscsi|virtio-scsi-(pci|single))`,
  harmless: `
    (acpi|allow-ksm|kvm|reboot)=(1|on|yes|true) (cpulimit|freeze|protection|tdf|template)=${OFF} agent arch=x86_64 autostart balloon cpu
    digest hotplug keephugepages keyboard meta migrate_(downtime|speed) numa onboot parent rng0 running(cpu|machine|-nets-host-mtu)
    serial\\d=socket shares smbios1 snapstate snaptime spice_enhancements startdate=now tablet usb\\d+=(.*,)?(host=)?spice(,.*)?
    vga(?!=.*virtio-gl) vmgenid vmstatestorage`,
  architecture: "arch",
  cloudInit: "ci(custom|password|type|upgrade|user) nameserver searchdomain sshkeys",
  detached: "unused\\d+",
  hibernated: "lock=suspend(ed|ing) vmstate",
  hostDevice: "(hostpci|parallel|serial|usb)\\d+ ivshmem",
  hostFolder: "virtiofs\\d+",
  limits: "cpulimit cpuunits",
  lock: "lock",
  missingDevice: "audio0 vga",
  policy: "hookscript protection startup",
  protectedMemory: "amd-sev intel-tdx",
  template: "template",
  tpm: "tpmstate\\d+",
  tuning: "acpi affinity allow-ksm freeze hugepages kvm numa\\d+ reboot startdate tdf",
  watchdog: "watchdog",
});

/** For the keys whose values have parts. The part without a name is judged as `value`. */
const OPTIONS: readonly (readonly [RegExp, Judge])[] = [
  [
    DRIVE,
    vocabulary({
      carried: "file media=(cdrom|disk) size value volume",
      // `shared` says that all nodes reach the volume.
      harmless: `
        aio backup cache detect_zeroes discard format iothread queues replicate [rw]error shared ssd
        (ro|scsiblock|snapshot|(m?bps|iops)\\w*)=${OFF}`,
      identity: "model product serial vendor wwn",
      limits: "(m?bps|iops)(_rd|_wr)?(_max)?(_length)?",
      readOnly: "ro",
      tuning: "cyls heads scsiblock secs trans",
      volatile: "snapshot",
    }),
  ],
  [
    /^net\d+$/,
    vocabulary({
      carried: `${CARD_MODELS} bridge link_down macaddr model tag value`,
      // An MTU of 1 means the bridge's.
      harmless: `(firewall|rate)=${OFF} host-tunnel mtu=(1|1500) queues`,
      firewall: "firewall",
      limits: "rate",
      mtu: "mtu",
      trunk: "trunks",
    }),
  ],
  [/^ipconfig\d+$/, vocabulary({ carried: "ip6?", cloudInit: "gw6?" })],
  [
    /^efidisk0$/,
    vocabulary({
      carried: "pre-enrolled-keys",
      harmless: "efitype file format ms-cert size value volume",
    }),
  ],
  [/^boot$/, vocabulary({ carried: "legacy order value" })],
  [/^memory$/, vocabulary({ carried: "current value" })],
  [
    /^machine$/,
    vocabulary({
      architecture: "(type|value)=virt.*",
      carried: "type value",
      harmless: `enable-s[34]=${OFF}`,
      tuning: "aw-bits enable-s[34] viommu",
    }),
  ],
  [
    /^cpu$/,
    vocabulary({
      // The new server has the compute hosts' model.
      harmless: `(cputype|value)=(?!custom-).* hidden=${OFF}`,
      nested: "flags=.*\\+(nested-virt|svm|vmx).*",
      tuning: "cputype flags (guest-)?phys-bits hidden hv-vendor-id level reported-model value",
    }),
  ],
  [
    /^agent$/,
    vocabulary({
      harmless:
        "enabled freeze-fs(-on-backup)? fstrim_cloned_disks guest-fsfreeze sync-time-on-resume type=virtio value",
      tuning: "type",
    }),
  ],
  [
    /^smbios1$/,
    vocabulary({
      harmless: "base64 uuid",
      identity: "family manufacturer product serial sku version",
    }),
  ],
];

/** QEMU's own options. Their values can hold passwords. */
const argument = vocabulary(
  {
    hostFolder: "-(fsdev|virtfs)",
    hostKernel: "-(initrd|kernel)",
    identity: "-(acpitable|smbios|uuid)",
    tpm: "-tpmdev",
    environment: "-fw_cfg",
    unknownDevice: "-(bios|blockdev|device|drive|fd[ab]|hd[a-d]|net|netdev|nic|pflash|readconfig)",
  },
  "tuning",
);

function optionFacts(setting: Setting): Fact[] {
  const { key: name, options, pairs, rest, text, value } = setting;
  if (name === "args")
    return (text.match(/(?<=^|\s)--?[a-z][\w-]*(?=\s|$)/g) ?? ["-"]).flatMap((flag) =>
      argument(flag.replace("--", "-"), "", `args ${flag}`),
    );
  const judge = OPTIONS.find(([pattern]) => pattern.test(name))?.[1];
  if (!judge) return [];
  return [
    ...(value ? judge("value", value, `${name} ${value}`) : []),
    ...repeated(pairs.map(([option, given]) => [`${name} ${option}`, given])),
    ...rest.map((part): Fact => ({ kind: "unknown", what: `${name} ${part}` })),
    ...Object.entries(options).flatMap(([option, given]) =>
      judge(option, given, `${name} ${option}`).map((fact) =>
        ["firewall", "mtu", "trunk"].includes(fact.kind) ? { ...fact, what: name } : fact,
      ),
    ),
  ];
}

/** The keys whose values say which device or volume is meant. */
const SHOWN = /^(arch|bios|lock|scsihw|(hostpci|parallel|serial|unused|usb|virtiofs)\d+)$/;

export function factsOf(setting: Setting): Fact[] {
  const { key: name, text } = setting;
  const what = SHOWN.test(name) ? `${name}: ${text.split(",")[0]!}` : name;
  return [...(name === "args" ? [] : key(name, text, what)), ...optionFacts(setting)];
}

/** Of a section after the first. */
export function sectionFacts({ name, settings }: Section): Fact[] {
  if (/^pending$/i.test(name))
    return settings.map(({ key: each, text }) => ({
      kind: "pending",
      what: each === "delete" ? `without ${text}` : each,
    }));
  // What the cloud-init drive was last made from, and the scratch images of a backup.
  if (/^special:(cloudinit|fleecing)$/i.test(name)) return [];
  return [
    /^[a-z][\w-]+$/i.test(name)
      ? { kind: "snapshots", what: name }
      : { kind: "unknown", what: `the section [${name}]` },
  ];
}

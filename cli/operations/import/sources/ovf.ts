import { scriptPath } from "../../../../components/util/paths";
import { formatOf } from "../disk";
import type { DiskFile } from "../plan";
import { digest, need, output } from "../tools";
import { type Machine, measured } from "./machine";

interface Described extends Omit<Machine, "disks" | "hasVirtio" | "id" | "ports"> {
  readonly disks: readonly Omit<DiskFile, "format">[];
  readonly ports: readonly { readonly network: string; readonly mac: string | null }[];
}

/** The VMs of an OVA or OVF file. */
export async function fromOvf(file: string): Promise<Machine[]> {
  need("python3");
  const described = JSON.parse(
    await output(file, ["python3", "-B", scriptPath("import/ovf.py"), file], 120),
  ) as Described[];
  if (described.length === 0)
    throw new Error(`${file}: expected a VirtualSystem, got none. Fix: export the VM again`);
  return Promise.all(
    described.map(async ({ disks, ports, ...rest }, i) => ({
      ...rest,
      id: digest(file, i),
      hasVirtio: false,
      disks: await Promise.all(
        disks.map((place) => measured({ ...place, format: formatOf(place) })),
      ),
      ports: ports.map(({ mac, network }) => ({ network, mac: mac ?? undefined })),
    })),
  );
}

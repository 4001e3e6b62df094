import type { Cloud } from "../../../components/config";
import { hasCompute } from "../../../components/config/layout";
import { CAPACITY } from "../../../components/openstack/nova/moves";
import { ControllerProgram } from "../on-controller";

/** components/operations/capacity/job/capacity.py. @throws Error for a cloud without Nova. */
export function capacityProgram(cloud: Cloud): ControllerProgram {
  if (!hasCompute(cloud.hosts))
    throw new Error(`${cloud.stack} has no compute hosts. Fix: choose another stack with -s`);
  return new ControllerProgram(cloud, CAPACITY);
}

import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "instance-ha/notices.sh" },
  alerts: [
    {
      name: "BmcSilent",
      ...noticed("bmc"),
      minutes: 15,
      severity: "warning",
      cause:
        "The BMC of a compute host doesn't report its power. If the host dies, its servers won't start elsewhere.",
      remedy:
        "Check the BMC's cable, address and password, or reset it with `ipmitool mc reset cold` on the host.",
    },
  ],
};

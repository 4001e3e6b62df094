import { optionsOf } from "../../fixtures/config/fixtures";
import { committed } from "../../cloud/support/scratch";
import { Site } from "../../sites/support/site";
import type { Lab } from "../../support/lab";

/** The lab `laptop`, beside another lab of this process. */
export class OneHost extends Site {
  private readonly backendUrl = process.env.PULUMI_BACKEND_URL;

  constructor(stack: string, prefix: string, osdFileGiB: number) {
    super(stack, {
      ...optionsOf(committed(prefix, "laptop", "10.78.")),
      ceph: { osdFileGiB },
      lab: { slowMachine: true },
    });
  }

  /** Its state is read through this process's environment. */
  override get lab(): Lab {
    const other = process.env.PULUMI_BACKEND_URL;
    process.env.PULUMI_BACKEND_URL = this.backendUrl;
    try {
      return super.lab;
    } finally {
      process.env.PULUMI_BACKEND_URL = other;
    }
  }
}

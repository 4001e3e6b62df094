import { type Options, readStackFile } from "../../fixtures/config/fixtures";
import { type Planned, planOf } from "../../unit/support/plan";

/** The lab that `init` writes, with more options. */
export const newCloudWith = (options: Options): Promise<Planned> =>
  planOf({ ...readStackFile("Pulumi.dev.yaml"), ...options });

/** The same with these optional services. */
export const newCloud = (...services: readonly string[]): Promise<Planned> =>
  newCloudWith({ services });

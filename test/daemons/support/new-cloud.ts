import { NEWEST_RELEASE } from "../../../components/config/release";
import { readStackFile } from "../../fixtures/config/fixtures";
import { type Planned, planOf } from "../../unit/support/plan";

/** The lab that `init` writes, with these optional services. */
export const newCloud = (...services: readonly string[]): Promise<Planned> =>
  planOf({
    ...readStackFile("Pulumi.dev.yaml"),
    release: NEWEST_RELEASE,
    security: { tls: "required" },
    services,
  });

import type { Cloud } from "../config";
import type { IniSections } from "../util/render";

/** A service's part of tempest.conf, where Tempest's default is another. A plugin also needs its line in scripts/tempest/requirements.txt. */
export interface Tempest {
  /** Its option in [service_available], if that is not its own name. */
  readonly name?: string;
  /** The same for every cloud, so tests can be listed without one. `${section.option}` refers to another option. */
  readonly common?: IniSections;
  /** What depends on the cloud, if it has the service. */
  readonly ofCloud?: (tested: Tested) => IniSections | Promise<IniSections>;
}

/** The running cloud that Tempest will test. */
export interface Tested {
  readonly cloud: Cloud;
  readonly authUrl: string;

  /** The id of the item with this name, in the list `kind` that the API of this type has at `path`. It fails if there is none. */
  readonly idOf: (type: string, path: string, kind: string, name: string) => Promise<string>;
}

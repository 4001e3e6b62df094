import type { Cloud } from "../config";
import type { IniSections } from "./render";

/** A service's part of tempest.conf, where Tempest's default is another. A plugin also needs its line in scripts/tempest/requirements.txt. */
export interface Tempest {
  /** The same for every cloud, so tests can be listed without one. `${section.option}` refers to another option. */
  readonly common?: IniSections;
  /** What depends on the cloud, if it has the service. */
  readonly ofCloud?: (tested: Tested) => IniSections | Promise<IniSections>;
}

/** The running cloud that Tempest will test. */
export interface Tested {
  readonly cloud: Cloud;
  readonly authUrl: string;
  /** The list `kind` in what the API of this type answers at `path`. */
  readonly list: <T>(type: string, path: string, kind: string) => Promise<readonly T[]>;
  /** The id of the item of such a list that has this name. It fails if there is none. */
  readonly idOf: (type: string, path: string, kind: string, name: string) => Promise<string>;
}

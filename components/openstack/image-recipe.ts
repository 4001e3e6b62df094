import { sortedJson } from "../core/document";
import type { ServiceImage } from "../core/service";
import { SUITE } from "../hosts/created";
import { digest } from "../util/render";

/** What scripts/images/provide gets for a service's image. */
export function imageEnvironment({
  files,
  packages,
  version,
}: ServiceImage): Readonly<Record<string, string>> {
  return {
    IMAGE_FILES: sortedJson(files),
    IMAGE_VERSION: String(version),
    VM_SPEC: sortedJson({ packages, suite: SUITE, use: "server" }),
  };
}

/** Its name in Glance, which changes with its content. */
export function imageName(image: ServiceImage): string {
  return `${image.tag}-${digest(sortedJson(imageEnvironment(image))).slice(0, 12)}`;
}

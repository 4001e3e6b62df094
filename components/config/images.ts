import { type Candidate, checkNames, type Report } from "./rules";

/** The images that the program builds, and the rules for the others. */

export const TEST_IMAGE = "test";
export const DEBIAN_IMAGE = "debian-13";
export const DEBIAN_NEEDS = { minDiskGb: 2, minRamMb: 512 } as const;

/** What the standard SCS asks of an image, and only its publisher knows. */
const OF_PUBLISHER = ["image_build_date", "image_original_user", "os_distro", "os_version"];

export function checkImages({ settings: { content } }: Candidate, report: Report): void {
  if (!content) return;
  checkNames("content.images", content.images, "image", report);
  const built = [content.testImage && TEST_IMAGE, content.debianImage && DEBIAN_IMAGE];
  for (const [i, image] of content.images.entries()) {
    if (built.includes(image.name))
      report(
        `content.images[${i}].name`,
        `the program builds an image ${image.name}`,
        "choose another name",
      );
    const missing = [
      ...(["minDiskGiB", "minRamMiB"] as const).filter((option) => image[option] === 0),
      ...OF_PUBLISHER.filter((key) => image.properties?.[key] === undefined).map(
        (key) => `properties.${key}`,
      ),
    ];
    if (content.presets.includes("scs") && missing.length > 0)
      report(
        `content.images[${i}]`,
        "the preset scs needs more facts of this image",
        `set ${missing.join(", ")}`,
      );
  }
}

"""Make Nova's API refuse the key `location` in the metadata of an image or a snapshot.

Nova would give it to Glance as the place of the image's data, with the token of a service. A user could so name another project's data.
Only nova-compute has locations to report.
"""

from typing import Any

from after_import import after_import


@after_import("nova.image.glance")
def refuse_locations(glance: Any) -> None:
    translate = glance._translate_to_glance

    def translate_without_location(image_meta: dict[str, Any]) -> Any:
        translated = translate(image_meta)
        if "location" in translated:
            raise glance.exception.Forbidden("The metadata key location is reserved. Fix: choose another key")
        return translated

    glance._translate_to_glance = translate_without_location

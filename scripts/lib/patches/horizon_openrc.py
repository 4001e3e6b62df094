"""OSSN-0097: a name stays text in a downloaded RC file, which has it between double quotes. Horizon forgets the dollar sign."""

import re
from typing import Any

from after_import import after_import


@after_import("horizon.templatetags.shellfilter")
def quote_names(filters: Any) -> None:
    def quoted(value: object) -> Any:
        return filters.safestring.mark_safe(re.sub(r'[\\"`$]', r"\\\g<0>", str(value)))

    filters.register.filter("shellfilter", quoted)

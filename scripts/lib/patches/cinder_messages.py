"""OSSA-2026-045: only an administrator lists other projects' messages."""

from typing import Any

from after_import import after_import


@after_import("cinder.message.api")
def filter_by_project(messages: Any) -> None:
    get_all = messages.API.get_all

    def get_own(self: Any, context: Any, filters: Any = None, **options: Any) -> Any:
        own = {} if context.is_admin else {"project_id": context.project_id}
        return get_all(self, context, filters={**(filters or {}), **own}, **options)

    messages.API.get_all = get_own

"""The scheduler's host manager, which gives a new backup only to a backup service that runs.

Cinder's own remembers each service that has ever reported. While a controller is off, every third backup would wait for it.
"""

from typing import Any

from cinder import context, objects
from cinder.common import constants
from cinder.scheduler import host_manager


class HostManager(host_manager.HostManager):  # type: ignore[misc]
    def get_backup_host(self, *arguments: Any, **options: Any) -> Any:
        services = objects.ServiceList.get_all_by_topic(context.get_admin_context(), constants.BACKUP_TOPIC, disabled=False)
        running = {each.host for each in services if each.is_up}
        # One that returns reports again within a minute.
        for host in set(self.backup_service_states) - running:
            self.backup_service_states.pop(host, None)
        return super().get_backup_host(*arguments, **options)

"""After a boot, nova-compute leaves a server off that the second site may have taken over. That site's answer starts it."""

from typing import Any

from after_import import after_import


@after_import("nova.compute.manager")
def hold(module: Any) -> None:
    resume = module.ComputeManager._resume_guests_state

    def resume_unless_copied(self: Any, context: Any, instance: Any, net_info: Any) -> None:
        if "second_site" not in instance.metadata:
            resume(self, context, instance, net_info)
            return
        module.LOG.warning("Server %s stays off until the second site says that it hasn't taken over", instance.uuid)
        instance.metadata["second_site"] = "held"
        instance.vm_state, instance.power_state = module.vm_states.STOPPED, module.power_state.SHUTDOWN
        instance.save()

    module.ComputeManager._resume_guests_state = resume_unless_copied

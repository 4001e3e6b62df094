import type { OpenStack } from "../../components/access/openstack";
import { actionsOf, COMPUTE, getServer, reaches, type Reader } from "./api";

/**
 * Nova's stop presses the power button, waits, and then cuts the power. The status is SHUTOFF either way. The time is fixed when a
 * server is created, and no API presses only the button.
 */

/** Nova's default for shutdown_timeout. An image's os_shutdown_timeout replaces it. */
export const NOVA_SECONDS = 60;

interface Event {
  readonly event: string;
  readonly start_time: string;
  readonly finish_time: string | null;
}

/** @returns how long its last stop took, if that was all the time that Nova gives it. */
export async function lastPowerCut(
  api: Reader,
  id: string,
  limit: number,
): Promise<number | undefined> {
  const stop = (await actionsOf(api, id)).find(({ action }) => action === "stop");
  if (!stop) return undefined;
  const { events = [], user_id } = await api.get<{ events?: Event[]; user_id: string | null }>(
    COMPUTE,
    `/servers/${id}/os-instance-actions/${stop.request_id}`,
    "instanceAction",
  );
  const event = events.find((each) => each.event === "compute_stop_instance");
  // Without a user, Nova has only recorded that the server powered itself off.
  if (!user_id || !event?.finish_time) return undefined;
  const seconds = (Date.parse(`${event.finish_time}Z`) - Date.parse(`${event.start_time}Z`)) / 1000;
  return seconds >= limit ? Math.round(seconds) : undefined;
}

/** Returns when it is off. @param seconds For the wait here, beyond Nova's own. */
export async function stopServer(
  api: OpenStack,
  { id, name }: { readonly id: string; readonly name: string },
  seconds: number,
): Promise<void> {
  await api.ask("POST", COMPUTE, `/servers/${id}/action`, { "os-stop": null });
  await reaches(name, ["SHUTOFF"], seconds, () => getServer(api, id));
}

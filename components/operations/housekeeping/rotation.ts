import { lines } from "../../util/render";
import type { ServiceFiles, Target } from "../../core/service";

/** Debian's packages rotate their logs by the day or the week, however large they get. */
export function rotationFiles({ cloud }: Target): ServiceFiles {
  return {
    // It sorts first, so it is the default of the packages' files.
    "/etc/logrotate.d/00-openstack-ha": {
      content: lines(
        `maxsize ${cloud.housekeeping.logFileMiB}M`,
        // Pacemaker's are named by their date, and could be rotated only once a day.
        "dateformat -%Y%m%d%H",
      ),
    },
    "/etc/systemd/system/logrotate.timer.d/openstack-ha.conf": {
      content: lines("[Timer]", "OnCalendar=hourly", "RandomizedDelaySec=10min"),
    },
  };
}

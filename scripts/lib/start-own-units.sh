# shellcheck shell=bash
# start, of a site's step: its units run with the newest files. Controllers restart them one at a time.

mapfile -t files < <(param files)
mapfile -t units < <(param units)
ready() { verify; }

# A file may be a unit that systemd has not read yet, or a drop-in of one that these require.
if ! checking && [[ " ${files[*]}" == *" /etc/systemd/"* ]]; then systemctl daemon-reload; fi
units_running "${units[*]}" "${files[@]}"
verified "$START_SECONDS"

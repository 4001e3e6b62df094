# shellcheck shell=bash
# horizon, configure: the environment has the pages of the cloud's services, and their compressed scripts and styles.

site=$(param site)
enabled=$site/openstack_dashboard/local/enabled
made=$(param static)/.panels

collect() {
  local panel file
  rm -f "$made"
  find "$enabled" -type l -delete
  for panel in $(param panels); do
    file=$(find "$site" -maxdepth 4 -type f -path "*/enabled/$panel")
    [[ -n $file ]] || fail "expected $panel in $site, got no such file. Fix: use the last lock file that worked"
    ln -s "${file%/*}"/_[0-9]*.py "$enabled"
  done
  umask 022
  { nice horizon-manage collectstatic --noinput --verbosity 0 && nice horizon-manage compress --force; } ||
    fail "expected the dashboard's static files, got an error from horizon-manage. Fix: see the log"
  param panels >"$made"
}

[[ -e $made && $(<"$made") == "$(param panels)" ]] || change "static files" collect

# Debian's settings create a key, which only the account that first runs them can read.
key=/var/lib/openstack-dashboard/secret-key/.secret_key_store
[[ ! -e $key || $(stat -c %U "$key") == www-data ]] || change "owner of $key" chown --no-dereference www-data "$key"

# shellcheck shell=bash
# release, configure: the environment is ready to start from, and those that nothing uses are gone.

home=$(param home)
verified 0

# Daemons can't write there, and would compile at each start. Some packages have templates that don't compile.
compile() {
  nice "$home/bin/python3" -W ignore -m compileall -qq -j 4 -x /tests/ "$home/lib" || (($? == 1))
  touch "$home/compiled"
}
[[ -e $home/compiled ]] || change "compiled $home" compile

allow() {
  install -m 440 "$home/etc/sudoers" "$1.new"
  visudo --check --quiet --file "$1.new"
  mv "$1.new" "$1"
}
cmp -s "$home/etc/sudoers" "$(sudoers "$home")" || change "$(sudoers "$home")" allow "$(sudoers "$home")"

# The last one is still in use now, and goes when the next one comes.
checking || for old in "${home%/*}"/20??.?-????????; do
  if [[ $old == "$home" ]] || grep -rqsF "$old/" /etc/systemd/system /usr/local/bin /proc/[0-9]*/maps; then continue; fi
  mv -T "$old" "$old.part"
  change "removed $old" rm -rf "$old.part" "$(sudoers "$old")"
done

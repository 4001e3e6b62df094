# shellcheck shell=bash
# nova-compute, configure: the account that guests move through is let in with the key of the other compute hosts.

keys=/var/lib/nova/.ssh/authorized_keys
entry() { echo "restrict $(ssh-keygen -y -f "$(secret_file "$1")" </dev/null | cut -d' ' -f1,2)"; }
wanted=$(entry ssh-nova)
! has_secret other-ssh-nova || wanted+=$'\n'$(entry other-ssh-nova)

write_keys() { write_as nova "$keys" <<<"$wanted"; }

[[ -e $keys && $(<"$keys") == "$wanted" ]] || change "key of the other compute hosts" write_keys
# A shell, for libvirt's own command is what it runs.
[[ $(getent passwd nova) != *nologin && $(getent passwd nova) != */false ]] || change "shell of nova" usermod --shell /bin/sh nova

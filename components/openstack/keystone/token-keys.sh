# shellcheck shell=bash
# keystone, configure and start: its repository has this week's token keys.

mapfile -t token_keys < <(param token_keys)
"${token_keys[@]}" --check || change "token keys" "${token_keys[@]}"

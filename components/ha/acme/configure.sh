# shellcheck shell=bash disable=SC2154
# acme, configure: HAProxy has a certificate. The one of the stack file doesn't replace a newer one.

# In check mode the file may not be there yet. That difference is noted already.
[[ ! -e $stacks ]] || serve_newest replace_served

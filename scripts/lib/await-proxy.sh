# shellcheck shell=bash
# The end of an API's start step. HAProxy needs some checks before it uses a new API, and Pulumi's next request would fail meanwhile.

# Its own steps wait for a HAProxy that doesn't listen yet.
is_used() { [[ $(curl --silent --noproxy '*' --max-time 10 --output /dev/null --write-out '%{http_code}' "$(param proxied)") != 503 ]]; }
checking || wait_for "$START_SECONDS" "HAProxy to use $STEP_SERVICE" is_used

# shellcheck shell=bash
# keystone, notices: secrets that were exposed (components/guards/exposure.ts), until this host has a later version.

for file in "$STEP_STATE"/exposed/*.json; do
  [[ ! -e $file ]] ||
    jq -r --slurpfile store "$STEP_ETC/secrets.json" 'select($store[0][.secret].version < .safeFrom).text' "$file" | for_each attention exposed
done

# shellcheck shell=bash
# Says which data the server has; see job.sh. Valkey keeps no identity on its volume, so only the time of its start is known.
set -euo pipefail
info=$(REDISCLI_AUTH=$PASSWORD valkey-cli -e -h "$HOST" info)
[[ $info =~ [[:space:]]loading:0 && $info =~ uptime_in_seconds:([0-9]+) ]] || exit 1
echo "since $(($(date +%s) - BASH_REMATCH[1]))"
[[ $info =~ :keys=|number_of_libraries:[1-9] ]] || echo empty

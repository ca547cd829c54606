# shellcheck shell=bash
# Refuses a backup that a newer recipe has written; see backup.sh. This script runs before restore.sh and before verify.sh.
if [[ -e FORMAT && $(<FORMAT) != 1 ]]; then
  echo "The backup has format $(<FORMAT), but this version of the recipe reads only format 1: update the recipe. Nothing was changed." >&2
  exit 1
fi


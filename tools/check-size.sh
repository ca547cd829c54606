#!/usr/bin/env bash
# check-size.sh WARN FAIL warns about Go files longer than WARN lines and fails for those longer than FAIL.
# Blank lines, comments and generated files do not count.
# A long file usually mixes concepts that would be easier to find in separate files.
set -euo pipefail
warn=$1 fail=$2 bad=0
while IFS=: read -r file lines; do
  [ "$lines" -gt "$warn" ] || continue
  ! head -n 20 "$file" | grep -qE '^// Code generated .* DO NOT EDIT\.$' || continue
  if [ "$lines" -gt "$fail" ]; then
    echo "$file: $lines lines of code, more than $fail: split it by concept" >&2
    bad=1
  else
    echo "$file: $lines lines of code, more than $warn" >&2
  fi
done < <(git grep --untracked --count -vE '^[[:space:]]*(//|$)' -- '*.go')
exit "$bad"

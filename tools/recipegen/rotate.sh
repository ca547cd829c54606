# Runs the backup script $1 with the shell $0 in a new folder. Only a complete backup displaces an older one.
set -eu
rm -rf .partial-*
mkdir ".partial-$HOSTNAME"
(cd ".partial-$HOSTNAME" && "$0" -c "$1")
find ".partial-$HOSTNAME" -type f -exec sync {} +
mv ".partial-$HOSTNAME" "$(date -u +%Y-%m-%dT%H-%M-%SZ)"
ls -dr ????-??-??T??-??-??Z | tail -n "+$((BACKUP_KEEP + 1))" | while read -r old; do rm -rf "$old"; done

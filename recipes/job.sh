# Runs one step of a Job that writes, lists or restores backups. The arguments are the step's name and its own arguments.
# A backup is the folder SERVER/TIME-OWNER-SUFFIX of a claim or a bucket. OWNER tells apart the resources that have had
# one id, and SUFFIX the backups of one second. Its file MANIFEST is the line "backup FOLDER KIBIBYTES DIGEST IMAGE RESOURCE".
set -eu
partial=.partial-$HOSTNAME
time='????-??-??T??-??-??Z'
abandoned=420 # After this many minutes, the Job that began a backup has passed its deadline.

fail() { echo "$*" >&2 && exit 1; }
digest() { (cd "$1" && find . -type f ! -path ./MANIFEST -exec sha256sum {} + | LC_ALL=C sort | sha256sum | cut -c1-64); }
size() { du -sk "$1" | cut -f1; }

if [ -n "${BACKUP_BUCKET:-}" ]; then
  path=${BACKUP_BUCKET#*://*/}
  bucket=:s3:${path%/}
  export RCLONE_CONFIG=/dev/null RCLONE_S3_PROVIDER=Other RCLONE_S3_NO_CHECK_BUCKET=true RCLONE_S3_ENDPOINT="${BACKUP_BUCKET%"/$path"}"
  export RCLONE_S3_ACCESS_KEY_ID="${BUCKET_ACCOUNT:-radial}" RCLONE_S3_SECRET_ACCESS_KEY="$BUCKET_KEY"
  export HOME=/tmp RCLONE_S3_REGION="${BUCKET_REGION:-us-east-1}" RCLONE_LOW_LEVEL_RETRIES=3 RCLONE_CONTIMEOUT=20s
  # With KMS, an ETag is no MD5. The bucket still checks the Content-MD5 of each upload, and a restore the manifest's digest.
  export RCLONE_IGNORE_CHECKSUM=true RCLONE_S3_USE_MULTIPART_ETAG=false
  # Google Cloud Storage rewrites the header Accept-Encoding before it checks the signature, and refuses the parameter x-id.
  export RCLONE_S3_SIGN_ACCEPT_ENCODING=false RCLONE_S3_USE_ACCEPT_ENCODING_GZIP=false RCLONE_S3_USE_X_ID=false
fi

# dump runs the script $2 with the shell $1 in a new, hidden folder, and describes the result.
dump() {
  find . -maxdepth 1 -name '.partial-*' -mmin "+$abandoned" -exec rm -rf {} + || true
  mkdir "$partial"
  trap 'rm -rf "$partial"' EXIT
  (cd "$partial" && "$1" -c "$2")
  name=$(date -u +%Y-%m-%dT%H-%M-%SZ)-$(printf %s "$INTERNAL_KEY" | sha256sum | cut -c1-8)-${HOSTNAME##*-}
  printf '%s\n' "backup $NAME/$name $(size "$partial") $(digest "$partial") $BACKUP_IMAGE $BACKUP_RESOURCE" >"$partial/MANIFEST"
  trap - EXIT
}

# store makes the dump visible as a backup in one step. Only then does it delete older backups.
store() {
  trap 'rm -rf "$partial"' EXIT
  manifest=$(cat "$partial/MANIFEST")
  folder=$(cut -d ' ' -f 2 "$partial/MANIFEST")
  server=${folder%/*} name=${folder#*/}
  owner=$(echo "$name" | cut -d - -f 6)
  own="$time-$owner-*"
  if [ -n "${bucket:-}" ]; then
    rclone copy --exclude /MANIFEST "$partial" "$bucket/$folder/"
    rclone copyto "$partial/MANIFEST" "$bucket/$folder/MANIFEST"
    prune=prune_bucket
  else
    find "$partial" -type f -exec sync {} +
    mv -T "$partial" "$name"
    sync .
    # Earlier backups name no owner. They are known to be this resource's only in the claim that is deleted with it.
    [ "$BACKUP_CLAIM" != "$server-backup" ] || own="$time*"
    prune=prune_claim
  fi
  printf '%s\n' "$manifest"
  [ "$BACKUP_KEEP" = 0 ] || "$prune" || echo "note: The backup is complete, but older ones could not be deleted."
}

# surplus prints those names of its input that are too old to keep, except for the new backup's.
surplus() { LC_ALL=C sort -r | tail -n "+$((BACKUP_KEEP + 1))" | grep -Fvx "$name" || true; }

prune_claim() {
  for old in $(ls -d $own | surplus); do
    if mv -T "$old" "$partial"; then rm -rf "$partial" || return; elif [ -e "$old" ]; then return 1; fi
  done
}

# prune_bucket deletes a backup's manifest first. It also deletes the uploads that were abandoned without one.
prune_bucket() {
  all=$(rclone lsf --dirs-only --dir-slash=false --include "/$own/" "$bucket/$server/") || return
  complete=$(rclone lsf -R --files-only --max-depth 2 --include "/$own/MANIFEST" "$bucket/$server/") || return
  complete=$(echo "$complete" | cut -d / -f 1)
  for old in $(echo "$complete" | surplus); do
    rclone delete --include /MANIFEST "$bucket/$server/$old/" && rclone delete "$bucket/$server/$old/" || return
  done
  limit=$(date -u -d "@$(($(date +%s) - abandoned * 60))" +%Y%m%d%H%M%S)
  for old in $(echo "$all" | grep -Fvx "$complete" | grep -e "Z-$owner-"); do
    [ "$(echo "${old%%Z*}" | tr -d T-)" -ge "$limit" ] || rclone delete "$bucket/$server/$old/" || return
  done
}

# list prints the manifests of the servers that match the pattern $1, and makes one up for a backup that predates them.
list() {
  if [ -n "${bucket:-}" ]; then
    rclone cat --max-depth 3 --include "/$1/$time-*/MANIFEST" "$bucket/"
  else
    for folder in $1/$time-*; do [ ! -d "$folder" ] || cat "$folder/MANIFEST"; done
    for folder in $1/$time; do [ ! -d "$folder" ] || echo "backup $folder $(size "$folder") - - -"; done
  fi
}

# fetch copies the backup $1 to the folder $2, where pruning cannot delete it during the restore, and verifies the copy.
fetch() {
  if [ -n "${bucket:-}" ]; then rclone copy "$bucket/$1/" "$2"; else cp -R "$1" "$2"; fi
  case $1 in */$time) return ;; esac
  [ -f "$2/MANIFEST" ] && [ "$(cut -d ' ' -f 4 "$2/MANIFEST")" = "$(digest "$2")" ] ||
    fail "The backup $1 is incomplete or damaged. Nothing was changed."
}

"$@"

# shellcheck shell=sh
# Says which data the server has; see job.sh. The gateway keeps no identity on its volume, which is at least as old as its oldest object.
set -eu
export TZ=UTC RCLONE_S3_ACCESS_KEY_ID="$USERNAME" RCLONE_S3_SECRET_ACCESS_KEY="$PASSWORD" RCLONE_S3_ENDPOINT="http://$HOST:7070"
written=$(rclone lsf --config "" --s3-provider Other --s3-region us-east-1 -R --files-only --use-server-modtime --format t :s3:)
if [ -z "$written" ]; then
  echo empty
else
  date -d "$(echo "$written" | sort | sed -n 1p)" '+since %s'
fi

# Copies the content of every object, with a folder for each bucket.
set -eu
printf %s "$BUCKET" >BUCKET
export RCLONE_S3_ACCESS_KEY_ID="$USERNAME" RCLONE_S3_SECRET_ACCESS_KEY="$PASSWORD"
exec rclone copy --config "" --s3-provider Other --s3-region us-east-1 --s3-endpoint "http://$HOST:7070" :s3: .

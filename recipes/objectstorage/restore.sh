# Writes the backup's objects over those of the same names, and leaves all others.
set -eu
export RCLONE_S3_ACCESS_KEY_ID="$USERNAME" RCLONE_S3_SECRET_ACCESS_KEY="$PASSWORD" RCLONE_S3_ENDPOINT="http://$HOST:7070"
source=$BUCKET
[ ! -e BUCKET ] || source=$(cat BUCKET)
if [ "$source" != "$BUCKET" ] && [ -d "$source" ]; then
  if [ -d "$BUCKET" ]; then
    echo "The backup has both $source and $BUCKET: restore it to a resource whose containerName is $source." >&2
    exit 1
  fi
  mv "$source" "$BUCKET"
fi
sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
for folder in */; do
  [ ! -d "$folder" ] || rclone copy --config "" --s3-provider Other --s3-region us-east-1 --ignore-times "./$folder" ":s3:$folder"
done
echo "note: The objects were restored without their metadata. Objects that the backup lacks remain."

. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/rclone-remote.sh"
# Small parts and pages, so that these few files need several.
export RCLONE_S3_UPLOAD_CUTOFF=5M RCLONE_S3_CHUNK_SIZE=5M RCLONE_S3_COPY_CUTOFF=5M RCLONE_S3_LIST_CHUNK=2

rclone mkdir "kepler:$BUCKET"
bucket_is_created
rclone sync in "kepler:$BUCKET/in"
change_files
if rclone check in "kepler:$BUCKET/in"; then exit 1; fi
rclone sync in "kepler:$BUCKET/in"
rclone check in "kepler:$BUCKET/in"

# Only the MD5 tells this change.
echo old > in/new.txt
rclone sync --checksum in "kepler:$BUCKET/in"

# A copy within the store, with the listings of version 2.
rclone sync --s3-list-version 2 --s3-list-url-encode true "kepler:$BUCKET/in" "kepler:$BUCKET/copy"
rclone check --download in "kepler:$BUCKET/copy"
rclone sync "kepler:$BUCKET/copy" out
diff -r in out

rclone purge "kepler:$BUCKET"
rclone lsf kepler: > buckets
if grep -x "$BUCKET/" buckets; then exit 1; fi

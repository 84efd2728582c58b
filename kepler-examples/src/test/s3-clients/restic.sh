. "$(dirname "$0")/common.sh"
export RESTIC_REPOSITORY="s3:$S3_URL/$BUCKET" RESTIC_PASSWORD=password
# restic cannot be told not to retry, but it says so when it does.
restic() {
  command restic --cacert "$CA_FILE" --no-cache "$@" 2> warnings || { cat warnings >&2; return 1; }
  ! grep retrying warnings >&2
}

restic init
bucket_is_created
restic backup in
restic check --read-data
restic restore latest --target out
diff -r in out/in

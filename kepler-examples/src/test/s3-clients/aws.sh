# The aws CLI, version 1 or 2. Each call takes a second, so there are few.
. "$(dirname "$0")/common.sh"
export AWS_CA_BUNDLE="$CA_FILE" AWS_MAX_ATTEMPTS=1 AWS_PAGER=
mkdir .aws
cat > .aws/config <<END
[default]
region = us-east-1
output = text
s3 =
  signature_version = s3v4
  multipart_threshold = 5MB
  multipart_chunksize = 5MB
END
aws() { command aws --endpoint-url "$S3_URL" "$@"; }

aws s3 mb "s3://$BUCKET"
bucket_is_created
aws s3api put-bucket-versioning --bucket "$BUCKET" --versioning-configuration Status=Enabled
aws s3 cp --recursive --no-progress in "s3://$BUCKET/in"

change_files
aws s3 sync --delete --size-only --no-progress in "s3://$BUCKET/in" > changes
test "$(wc -l < changes)" = 3

# A copy within the store, of the large file in parts.
aws s3 cp --recursive --no-progress "s3://$BUCKET/in" "s3://$BUCKET/copy"
aws s3 sync --no-progress "s3://$BUCKET/copy" out
diff -r in out

curl --fail --silent --show-error --cacert "$CA_FILE" -o linked "$(aws s3 presign "s3://$BUCKET/in/$ODD")"
cmp "in/$ODD" linked

old=$(aws s3api list-object-versions --bucket "$BUCKET" --prefix "in/$ODD" --query 'Versions[?!IsLatest].VersionId')
aws s3api get-object --bucket "$BUCKET" --key "in/$ODD" --version-id "$old" old
echo odd | cmp - old

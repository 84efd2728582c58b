. "$(dirname "$0")/common.sh"
cat > .s3cfg <<END
[default]
host_base = ${S3_URL#*://}
host_bucket = ${S3_URL#*://}
use_https = $([ "${S3_URL%%:*}" = https ] && echo True || echo False)
ca_certs_file = $CA_FILE
multipart_chunk_size_mb = 5
stop_on_error = True
END
# s3cmd repeats a failed call and takes a wrong ETag with no more than a warning.
s3cmd() {
  command s3cmd "$@" 2> warnings || { cat warnings >&2; return 1; }
  ! grep -E 'Retrying|MD5' warnings >&2
}

s3cmd mb "s3://$BUCKET"
bucket_is_created
s3cmd sync in/ "s3://$BUCKET/"
change_files
s3cmd sync --delete-removed in/ "s3://$BUCKET/"

s3cmd mv "s3://$BUCKET/$ODD" "s3://$BUCKET/moved + é"
mv "in/$ODD" 'in/moved + é'
rmdir 'in/a b+c'
mkdir out
s3cmd sync "s3://$BUCKET/" out/
diff -r in out

s3cmd setacl --acl-public "s3://$BUCKET/new.txt"
curl --fail --silent --show-error --cacert "$CA_FILE" "$S3_URL/$BUCKET/new.txt" | cmp - in/new.txt
s3cmd info "s3://$BUCKET/large.bin" > info
grep "$(md5sum < in/large.bin | cut -c 1-32)" info

s3cmd rb --recursive --force "s3://$BUCKET"

# rclone reads what s3fs has written, so that no cache can stand in for the store.
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/rclone-remote.sh"
rclone mkdir "kepler:$BUCKET"
bucket_is_created
mkdir mounted
(umask 077 && echo "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" > .passwd-s3fs)
# s3fs reads CURL_CA_BUNDLE only after a handshake has failed, so it needs two attempts.
CURL_CA_BUNDLE="$CA_FILE" s3fs "$BUCKET" mounted -o "url=$S3_URL,use_path_request_style,multipart_size=5,retries=2,logfile=$PWD/s3fs.log"
trap 'cat s3fs.log; fusermount -uz mounted' EXIT
# s3fs unmounts without a word if its first call fails.
ls mounted
mountpoint mounted

# s3fs uses parts only for twice their size.
head -c 11000000 /dev/urandom > in/large.bin
cp -r in mounted/first
mv mounted/first mounted/in
for tree in in mounted/in; do
  # s3fs sends the changed part, and has the store copy the others.
  printf changed | dd of="$tree/large.bin" bs=7 seek=1000000 conv=notrunc
  echo appended >> "$tree/$ODD"
  rm "$tree/gone.txt"
done
chmod 600 mounted/in/empty
test "$(stat -c %a mounted/in/empty)" = 600
diff -r in mounted/in
rclone check --download in "kepler:$BUCKET/in"

rm -r mounted/in
test -z "$(ls -A mounted)"
rclone rmdir "kepler:$BUCKET"

#!/usr/bin/env bash
# Writes backup-NAME.tsv beside this script: the objects that a mirror of this kepler.jar leaves at an S3 server.
# Each line has the name, the two headers of a mirror, and the bytes in base64. It needs curl and the ports 3901 and 3902.
# If NAME ends with -encrypted, the files are encrypted with a key of 32 zeros.
# If NAME contains -setting, the setting "backup" of a second node, on port 3903, makes the mirror.
set -euo pipefail
if [ $# != 2 ]; then
  echo "usage: $0 KEPLER_JAR NAME" >&2
  exit 2
fi
jar=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
cd "$work"

secret=made-up-for-this-fixture
kepler() { java -XX:TieredStopAtLevel=1 -jar "$jar" "$@"; }
s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "app:$secret" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "http://127.0.0.1:3902/$1"; }
header() { tr -d '\r' < headers | sed -n "s/^$1: //Ip"; }

(umask 077; echo '{"offsite": {"kind": "s3", "url": "http://127.0.0.1:3902", "bucket": "copy", "accessKeyId": "app", "secretAccessKey": "'$secret'"}}' > targets.json)
(umask 077; echo "default $(head -c 32 /dev/zero | base64)" > keys)
export S3_KEY_FILE=keys KEPLER_URL=http://127.0.0.1:3901 TARGETS_FILE=targets.json
export GOSSIP_PORT=0 TRANSFER_PORT=0
NODE_ID=a HTTP_PORT=3901 S3_PORT=3902 INITIAL_KEY_ID=app INITIAL_KEY_SECRET=$secret java -XX:TieredStopAtLevel=1 -jar "$jar" node > node.log 2>&1 &
nodes=($!)
trap 'kill "${nodes[@]}"; wait || true; rm -rf "$work"' EXIT
until s3 docs -X PUT 2> /dev/null; do
  kill -0 "${nodes[@]}"
  sleep 1
done
s3 copy -X PUT
if [[ $2 == *-setting* ]]; then
  s3 'copy?versioning=' -X PUT --data-binary '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
  export KEPLER_URL=http://127.0.0.1:3903 CLUSTER_SECRET='correct horse battery staple'
  NODE_ID=b DATA_DIR=b HTTP_PORT=3903 BACKUP=offsite INITIAL_BUCKETS=docs java -XX:TieredStopAtLevel=1 -jar "$jar" node > b.log 2>&1 &
  nodes+=($!)
  until kepler mirror verify docs offsite > /dev/null 2>&1; do
    kill -0 "${nodes[@]}"
    sleep 1
  done
fi
if [[ $2 == *-encrypted ]]; then
  kepler buckets --encrypt docs
fi

# More files than the head of an index holds, so that it has a part.
mkdir files
for number in $(seq 110); do printf 'file %s' "$number" > "files/$number.txt"; done
kepler put -r files docs/
if [[ $2 != *-setting* ]]; then
  kepler mirror add docs offsite --no-history
fi
until kepler mirror verify docs offsite && kepler mirror restore offsite drill; do sleep 1; done > /dev/null 2>&1
kepler rm docs/110.txt
printf second > second
kepler put second docs/1.txt
until kepler mirror verify docs offsite; do sleep 1; done

for name in $(s3 copy | grep -o '<Key>[^<]*' | cut -c6-); do
  s3 "copy/$name" -D headers -o body
  printf '%s\t%s\t%s\t%s\n' "$name" "$(header x-amz-meta-kepler-origin)" "$(header x-amz-meta-kepler-file)" "$(base64 -w0 body)"
done > "$here/backup-$2.tsv"

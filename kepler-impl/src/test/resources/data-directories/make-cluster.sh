#!/usr/bin/env bash
# Writes cluster-NAME.zip beside this script, with the formats of a kepler.jar. It needs gcc, perl, zip and a JDK.
# With WORK, which is join, drain, merge or late-merge, it writes unfinished-WORK-NAME.zip: a cluster that was killed during that work.
# The clock is set back to 2020, so the tests see the same in every year.
set -euo pipefail
if [ $# != 2 ] && [ $# != 3 ]; then
  echo "usage: $0 KEPLER_JAR NAME [WORK]" >&2
  exit 2
fi
jar=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
program=MakeReleasedCluster fixture=cluster-$2
if [ $# = 3 ]; then
  program=MakeUnfinishedCluster fixture=unfinished-$3-$2
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

gcc -shared -fPIC -o wall-clock.so "$here/../../../../../kepler-examples/src/test/c/wall-clock.c"
perl -e 'print pack "q", 1590000000 - time' > cluster.clock
javac -proc:none -cp "$jar" -d . "$here/$program.java"
DATA_DIR=cluster LD_PRELOAD=./wall-clock.so java -cp "$jar:." "$program" cluster "${@:3}"
(cd cluster && zip -q -9 -X -r ../cluster.zip . -x '*/tmp/*?' '*-shm')
mv cluster.zip "$here/$fixture.zip"

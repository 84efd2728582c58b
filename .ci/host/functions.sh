# shellcheck shell=bash
# Shared by the scripts that build with Maven, which source it in the root of the clone.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp .ci/host/pom.xml "$work"

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

step() {
  echo "[$SECONDS s] $*"
}

# The first value of this element in the root pom.
value() {
  sed -n "s,.*<$1>\(.*\)</$1>.*,\1,p" pom.xml | sed -n 1p
}

# Prints the full commit of a release. The argument is a name in .ci/releases, a commit, or "last".
commit_of_release() {
  local commit
  commit=$(awk -v name="$1" '/^[0-9]/ && (name == "last" || name == $1) { print $2; exit }' .ci/releases)
  commit=${commit:-$1}
  git rev-parse --verify --quiet "$commit^{commit}" 2> /dev/null || echo "$commit"
}

require_fixed_version() {
  [[ $1 =~ ^[0-9][0-9A-Za-z._-]*$ && $1 != *SNAPSHOT ]] \
    || fail "'$1' is no fixed version. Begin with a digit, use only letters, digits, '.', '_' and '-', and do not end with SNAPSHOT"
}

# Runs Maven, and shows its output only if it fails. Most runs are short, so they start faster without the optimising compiler.
maven() {
  local log=$work/maven-$BASHPID.log
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" mvn -B "$@" > "$log" 2>&1 && return
  cat "$log" >&2
  fail "mvn $*"
}

# Installs the published modules into the local repository.
install_libraries() {
  maven -DskipTests -pl '!kepler-examples' install "$@"
}

# Prints the class path of the host application. The arguments choose its profiles.
# The properties have names of their own, because -Dnetty.version would also overrule Spring Boot.
class_path() {
  maven -f "$work/pom.xml" -Dkepler.version="$(value version)" -Dkepler.netty="$(value netty.version)" \
    -Dkepler.awssdk="$(value awssdk.version)" \
    -Dmdep.outputFile="$work/class-path" "$@" dependency:build-classpath
  cat "$work/class-path"
}

# shellcheck shell=bash
# Lets .ci/run skip what has passed before, and stop in time. That script sources this file after .ci/stages.sh.
#
# A record is a folder below target/ci-passed, named by a hash of all that decides a result. It has a file STAGE.passed for each
# passed stage, and a file STAGE.classes with the passed test classes of a stage that has not passed yet.
# The sources and the arguments of .ci/run decide the tags and the seeds of a stage, so its name is enough.
# shellcheck disable=SC2154 # .ci/stages.sh sets logs and running.

record=
# The stages that this run has begun with start_once.
begun=()
# Within a stage, the file that lists the test classes which it may skip.
passed_classes=/dev/null

# Prints the commit, which gives the fresh seeds and the version, and a hash of each difference from it.
describe_sources() {
  git rev-parse HEAD \
    && git diff --name-status HEAD \
    && git diff --no-ext-diff --no-textconv --binary HEAD | sha256sum \
    && git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum --
}

# Prints when each Java file was written. That shows an edit which was undone meanwhile, and which a build may have compiled.
describe_edits() {
  git ls-files -z -- '*.java' | xargs -0 -r stat -c '%n %y' -- 2> /dev/null || true
}

# Chooses the record. The arguments describe the run.
open_record() {
  local hash
  if ! describe_sources > "$logs/sources"; then
    echo "This run skips and records nothing, because git cannot read all sources."
    return
  fi
  describe_edits > "$logs/edits"
  hash=$({
    cat "$logs/sources"
    echo "$* $(id -u) CI=${CI:-}"
    env | grep -E '^(JAVA_HOME|_?(JDK_)?JAVA_(TOOL_)?OPTIONS|MAVEN_(OPTS|ARGS))=' | sort || true
    java -version 2>&1 || true
    mvn -B --version 2>&1 || true
  } | sha256sum | cut -c1-16)
  record=target/ci-passed/$hash
  [ ! -d "$record" ] || echo "This run skips what has passed with the same sources. To repeat everything, delete $record"
  mkdir -p "$record"
}

# Tells whether the sources are as they were at the start. After a change the classes may be of either state, so undoing it does not help.
sources_are_unchanged() {
  local changes
  [ ! -e "$logs/changed" ] || return 1
  changes=$(describe_sources | diff "$logs/sources" - && describe_edits | diff "$logs/edits" -) && return 0
  echo "$changes" > "$logs/changed"
  return 1
}

# With CI=true, a test that misses a tool fails. Otherwise it is skipped, and must run again because the tool may have come.
skips_are_final() {
  [ "${CI:-}" = true ]
}

has_passed() {
  [ -n "$record" ] && [ -e "$record/$1.passed" ]
}

# Runs inside a stage. Arguments: its name, and its command.
unless_passed() {
  local status
  if [ -z "$record" ]; then
    "${@:2}"
  elif has_passed "$1"; then
    echo "$1 has passed in an earlier run."
  else
    sources_are_unchanged || true
    if [ -s "$record/$1.classes" ]; then
      passed_classes=$PWD/$record/$1.classes
      echo "$1 skips $(wc -l < "$passed_classes") test classes that have passed in an earlier run."
    fi
    # After "||", the command would go on despite set -e.
    "${@:2}"
    status=$?
    [ $status = 0 ] || return $status
    if sources_are_unchanged && { skips_are_final || ! grep -qaE 'Skipped: [1-9]|^SKIPPED: ' "$logs/$1.log"; }; then
      touch "$record/$1.passed"
    fi
  fi
}

# As start and run, for a stage whose files no later stage needs.
start_once() {
  begun+=("$1")
  start "$1" unless_passed "$@"
}

run_once() {
  start_once "$@"
  finish "$1"
}

# Adds the classes that have passed to the record. Maven prints a line after each class with its nested classes, and one for each failed test.
record_classes() {
  local name
  [ -n "$record" ] && sources_are_unchanged || return 0
  for name in "${begun[@]}"; do
    if has_passed "$name" || [ ! -f "$logs/$name.log" ]; then continue; fi
    awk -v skips="$(if skips_are_final; then echo '[0-9]+'; else echo 0; fi)" '
      /<<< (FAILURE|ERROR)!/ { failures = failures " " $0 }
      $0 ~ "Tests run: [1-9][0-9]*, Failures: 0, Errors: 0, Skipped: " skips ",.* -- in io[.]keplerfs[.][A-Za-z0-9_.]+$" { passed[$NF] }
      END {
        for (class in passed) {
          if (index(failures, class)) continue
          gsub(/[.]/, "/", class)
          print class ".java"
        }
      }' "$logs/$name.log" >> "$record/$name.classes"
  done
}

# Prints the stages that have not passed yet. The argument is the function that runs all stages.
print_remaining() (
  # shellcheck disable=SC2317 # That function calls these.
  {
    start_once() {
      local classes=$record/$1.classes
      if has_passed "$1"; then return 0; fi
      if [ -n "$record" ] && [ -s "$classes" ]; then echo "  $1, of which $(wc -l < "$classes") test classes have passed"; else echo "  $1"; fi
    }
    start() { :; }
    finish() { :; }
    require_success() { :; }
  }
  echo "These stages remain:"
  "$1"
)

# Ends the run early. Arguments: the reason, the exit code, and the function that runs all stages.
stop_early() {
  local name
  trap - EXIT
  trap '' INT TERM HUP USR1
  # The signal may have interrupted a function whose output goes to a file.
  exec >&2
  # The logs are read first, so that nothing counts which a dying JVM prints.
  record_classes
  for name in "${!running[@]}"; do
    if grep -saE '<<< (FAILURE|ERROR)!' "$logs/$name.log"; then failed+=("$name"); fi
  done
  stop_stages
  echo "[$SECONDS s] $1${record:+ The same command continues.}"
  print_remaining "$3"
  # A failure matters more than the time.
  require_success
  exit "$2"
}

# Sends this script the signal USR1 shortly before so many minutes have passed. The timer ends with the script.
signal_after() {
  local seconds
  seconds=$(awk -v minutes="$1" 'BEGIN { s = 60 * minutes; print s - (s < 100 ? s / 10 : 10) }')
  { timeout "$seconds" tail --pid=$$ -f /dev/null || [ $? != 124 ] || kill -USR1 $$; } < /dev/null > /dev/null 2>&1 &
}

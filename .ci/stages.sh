# shellcheck shell=bash
# Runs the stages of .ci/run and of its scripts, which source this file. A stage is a command with a name, a log and its times.

logs=target/ci
declare -A running=()
failed=()

# In this subshell a stage may end with exit, and the report of its time stays out of its log.
logged() {
  ("${@:2}") > "$logs/$1.log" 2>&1
}

# Starts a stage in the background. Arguments: its name, and its command.
# It gets a process group, so that an interrupt ends all that it has started.
start() {
  local name=$1
  shift
  echo "[$SECONDS s] $name starts, and writes to $logs/$name.log"
  set -m
  (
    TIMEFORMAT='%0R %0U %0S'
    { time logged "$name" "$@"; } 2> "$logs/$name.time"
  ) < /dev/null &
  running[$name]=$!
  set +m
}

stop_stages() {
  [ ${#running[@]} = 0 ] || kill -- "${running[@]/#/-}" 2> /dev/null || true
}
trap 'stop_stages; exit 130' INT TERM

# Waits for stages, and prints their logs and times.
finish() {
  local name outcome clock user system
  for name in "$@"; do
    outcome=passed
    wait "${running[$name]}" || { outcome=FAILED; failed+=("$name"); }
    unset "running[$name]"
    cat "$logs/$name.log"
    read -r clock user system < "$logs/$name.time" || true
    printf '%-20s %-6s %5d s on the clock, %5d s on the processor\n' "$name" $outcome "${clock:-0}" $((user + system)) | tee -a "$logs/times"
  done
}

run() {
  start "$@"
  finish "$1"
}

# Ends the script if a stage has failed.
require_success() {
  if [ ${#failed[@]} != 0 ]; then
    echo "[$SECONDS s] FAILED: ${failed[*]}" >&2
    exit 1
  fi
}

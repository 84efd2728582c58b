# shellcheck shell=bash
# Shared by the scripts that run the recipes of docs/operating. They source it in the root of the clone, and need root.
source .ci/host/functions.sh

base=${XDG_CACHE_HOME:-$HOME/.cache}/keplerfs-ci/debian-bookworm

# Makes a Debian with systemd and Java in $base, from the package source of this machine, unless it is there.
make_base_system() {
  [ ! -d "$base" ] || return 0
  step "a base system"
  local source
  # shellcheck disable=SC2016 # apt expands it
  source=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' | sed -n 1p)
  rm -rf "$base.unfinished"
  mkdir -p "${base%/*}"
  {
    debootstrap --variant=minbase --include=systemd,dbus bookworm "$base.unfinished" ${source:+"$source"} \
      && unshare --mount --mount-proc --pid --fork --root="$base.unfinished" \
        sh -c 'apt-get install -y --no-install-recommends openjdk-17-jre-headless && apt-get clean'
  } > "$work/base.log" 2>&1 || fail "$(tail -n 20 "$work/base.log")"
  mv "$base.unfinished" "$base"
}

# Starts the calling script again in its own network, with its own mounts and processes. All of them end with it.
isolate() {
  [ $$ != 1 ] || return 0
  rm -rf "$work"
  exec unshare --net --mount --pid --fork --kill-child --mount-proc "$@"
}

# Makes the network namespaces a, b and c, with the addresses 10.0.0.1 to 10.0.0.3 of the manual.
make_three_hosts() {
  local host number=0
  mount -t tmpfs run /run
  # crun does not work with a mix of both versions of control groups.
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  ip link set lo up
  ip link add hosts up type bridge
  ip address add 10.0.0.254/24 dev hosts
  for host in a b c; do
    ip netns add $host
    ip link add to-$host type veth peer name eth0 netns $host
    ip link set to-$host master hosts up
    ip -n $host address add 10.0.0.$((++number))/24 dev eth0
    ip -n $host link set eth0 up
    ip -n $host link set lo up
  done
}

# Repeats a command until it succeeds.
eventually() {
  local deadline=$((SECONDS + 180))
  until "$@" > "$work/attempt.log" 2>&1; do
    ((SECONDS < deadline)) || fail "$* has not succeeded within three minutes: $(cat "$work/attempt.log")"
    sleep 2
  done
}

# Stores a file of three chunks. The arguments are a command that runs kepler, and passes its input on.
store_file() {
  head -c 9000000 /dev/urandom > "$work/file"
  "$@" mb docs
  "$@" put - docs/file < "$work/file"
}

has_file() {
  "$@" cat docs/file | cmp - "$work/file" || fail "$* has not returned the file"
}

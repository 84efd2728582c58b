"""The scenes, and their checks. The script "run" prepares what they need."""
import os
import re
import subprocess
import sys
import time
from collections import namedtuple

import backups
from cluster import Cluster
from instances import BUILT, Stuck, wait_until

# 200 MB in 2,000 files.
SIZES = ([2_000] * 50 + [100_000] * 49 + [5_000_000]) * 20
Scene = namedtuple("Scene", "play is_accident instances library more_files disks")
SCENES = {}


def scene(is_accident=False, instances=3, library="current", more_files=(), disks="temporary"):
    """Only an accident may fail calls and log warnings. The other arguments describe the cluster that the scene begins with."""
    def register(play):
        SCENES[play.__name__.replace("_", "-")] = Scene(play, is_accident, instances, library, more_files, disks)
        return play
    return register


@scene(instances=1, disks="lasting")
def introduction(cluster):
    """The former release has no node, so the first instance has got ready alone, and has taken all files."""
    reason = cluster.running[0].health.get("reason", "")
    cluster.check("only 1 of 3 replicas" in reason, f"the health of a single instance says: {reason}")
    for _ in range(2):
        cluster.start().await_ready()


@scene(disks="lasting")
def restart_in_turn(cluster):
    """Each instance returns with its disk, so the owners must stay the same."""
    def labels():
        return {member["label"] for member in cluster.view()["members"]}

    before = labels()
    for instance in cluster.running:
        cluster.restart(instance)
        cluster.check(labels() == before, f"a restart has changed the owners to {labels()}")


@scene()
def start_first(cluster):
    for old in cluster.running:
        cluster.start().await_ready()
        cluster.stop(old)


@scene()
def blue_green(cluster):
    cluster.scale_to(6)
    cluster.scale_to(3)


@scene()
def canary(cluster):
    new = cluster.start()
    new.await_ready()
    time.sleep(3)
    cluster.stop(new)


@scene()
def stop_first(cluster):
    """One instance gets a new disk, and the others keep theirs."""
    first, second, third = cluster.running
    cluster.restart(first)
    cluster.stop(second)
    cluster.start().await_ready()
    cluster.restart(third)


@scene()
def scale_out(cluster):
    cluster.scale_to(6)


@scene(instances=6)
def scale_in_by_one(cluster):
    cluster.scale_to(5)


@scene(instances=5)
def scale_in_by_several(cluster):
    cluster.scale_to(3)


@scene()
def scale_to_one(cluster):
    cluster.stop(cluster.running[0])
    cluster.stop(cluster.running[0])
    time.sleep(3)
    cluster.scale_to(3)


@scene()
def two_stop_together(cluster):
    cluster.stop(*cluster.running[:2])
    cluster.scale_to(3)


def live_briefly(cluster, profile, exit_code):
    epoch = cluster.view()["epoch"]
    instance = cluster.start(f"--spring.profiles.active={profile}")
    wait_until(lambda: instance.process.poll() is not None, lambda: f"{instance.name} still runs")
    cluster.lose(instance)
    cluster.traffic.expect(instance.name, instance.name.encode())
    cluster.check(instance.process.returncode == exit_code, f"{instance.name} has ended with {instance.process.returncode}")
    cluster.check(cluster.view()["epoch"] == epoch, f"{instance.name} has changed the owners")


@scene(is_accident=True)
def crash_loop(cluster):
    for _ in range(3):
        live_briefly(cluster, "broken", exit_code=1)


@scene(is_accident=True)
def short_job(cluster):
    live_briefly(cluster, "job", exit_code=0)


@scene(is_accident=True)
def lost_machine(cluster):
    cluster.lose(cluster.running[0])
    lost = time.monotonic()
    replacement = cluster.start()
    cluster.await_member(replacement)
    joined = time.monotonic()
    replacement.await_ready()
    cluster.notes.append(f"the copy began after {joined - lost:.0f} s, and the replacement was ready {time.monotonic() - joined:.0f} s later")
    cluster.check(joined - lost <= 90, "the replacement has waited for more than 90 s")


@scene(is_accident=True)
def stopped_replacement(cluster):
    """The first replacement is stopped while it waits, and the second as soon as it has joined."""
    cluster.lose(cluster.running[0])
    first = cluster.start()
    time.sleep(30)
    cluster.stop(first)
    second = cluster.start()
    cluster.await_member(second)
    cluster.stop(second)
    cluster.scale_to(3)


def bring_back(cluster, stopped):
    for instance in reversed(stopped):
        cluster.start(disk=instance.disk)
    cluster.await_ready()


@scene(is_accident=True, disks="lasting")
def scale_to_one_on_lasting_disks(cluster):
    last, *stopped = cluster.running
    cluster.stop(*stopped, keep_disks=True)
    wait_until(lambda: last.health.get("writableShare") == 0, lambda: f"{last.name} reports no outage: {last.health}")
    cluster.check(last.is_ready, f"{last.name} has left the balancer")
    for instance in stopped:
        cluster.start(disk=instance.disk).await_ready()


@scene(is_accident=True, disks="lasting")
def full_stop(cluster):
    stopped = cluster.running
    cluster.stop(*stopped, keep_disks=True)
    bring_back(cluster, stopped)


@scene(is_accident=True, disks="lasting")
def forgotten_volume(cluster):
    stopped = cluster.running
    cluster.stop(*stopped, keep_disks=True)
    empty = [cluster.start() for _ in stopped]
    for instance in empty:
        wait_until(lambda: instance.was_ready or any("run: DELETE FROM" in line for line in instance.new_warnings()),
                   lambda: f"{instance.name} has logged no remedy")
        wait_until(lambda: instance.was_ready or "run: DELETE FROM" in instance.health.get("reason", ""),
                   lambda: f"the health of {instance.name} has no remedy: {instance.health}")
    cluster.stop(*empty)
    cluster.check(not any(instance.was_ready for instance in empty), "an instance got ready without the files")
    bring_back(cluster, stopped)


def run_pipeline(**colours):
    """Runs the script of the manual. Each argument lists the instances behind the hosts of one colour."""
    script = re.sub(r"(blue|green)-(\d)", lambda host: colours[host[1]][int(host[2]) - 1].address, (BUILT / "shrink.sh").read_text())
    # These instances have neither a login nor a certificate.
    script = script.replace("https://", "http://").replace(":8443/", ":8080/")
    return subprocess.run(["timeout", "300", "sh", "-c", script], capture_output=True, text=True, env=dict(os.environ, no_proxy="*"))


@scene()
def blue_green_by_pipeline(cluster):
    """The old instances get no grace period, so the script alone must save their files."""
    blue = cluster.running
    green = [cluster.start("--management.endpoint.kepler.access=unrestricted") for _ in blue]
    cluster.await_ready()
    cluster.traffic.deregister(blue)
    for attempt in "the script", "its repetition":
        ended = run_pipeline(blue=blue, green=green)
        cluster.check(ended.returncode == 0, f"{attempt} has ended with {ended.returncode}: {(ended.stdout + ended.stderr)[-300:]}")
    cluster.stop(*blue, grace=0)
    # The call has nobody to wait for, as in a separate cluster.
    cluster.check(run_pipeline(blue=green, green=green).returncode == 1, "the script has passed instances that still own data")


@scene(more_files=[5_000_000] * 160)
def hand_over(cluster):
    """Measures a blue/green switch with 1 GB, and kills nobody. The new instances log "queue: finished" when they have all replicas."""
    blue = cluster.running
    cluster.scale_to(6)
    cluster.stop(*blue, grace=600)


def change_library(cluster, library):
    for instance in cluster.running:
        if instance.library != library:
            cluster.restart(instance, library)


@scene(library="released", disks="lasting")
def update(cluster):
    """A new cluster of the last release is updated one instance at a time, and goes back."""
    change_library(cluster, "current")
    change_library(cluster, "released")


@scene(library="released")
def update_by_canary(cluster):
    """An instance of this release joins a cluster of the last one, and hands its data back when it stops."""
    canary(cluster)


for backed_up in backups.PLAYS:
    scene(is_accident=True, disks="backed-up")(backed_up)


def new_cluster(disks):
    return backups.BackedUpCluster() if disks == "backed-up" else Cluster(disks)


def prepare(cluster, chosen):
    change_library(cluster, chosen.library)
    cluster.scale_to(chosen.instances, chosen.library)
    cluster.await_redundant()
    cluster.problems += cluster.traffic.fill([*([] if cluster.traffic.stock else SIZES), *chosen.more_files])
    cluster.notes.clear()


def perform(cluster, chosen):
    traffic = cluster.traffic
    began = time.monotonic()
    try:
        with traffic as tally:
            chosen.play(cluster)
            # The probes must have seen the last step.
            time.sleep(2)
            cluster.await_redundant()
    finally:
        warnings = cluster.new_warnings()
        cluster.notes.insert(0, f"{time.monotonic() - began:.0f} s, {len(tally.seconds)} calls, {len(tally.failed)} failed, longest "
                                f"{max(tally.seconds, default=0):.1f} s, {len(warnings)} warnings, load average {os.getloadavg()[0]:.1f}")
        cluster.problems += tally.wrong
        if not chosen.is_accident:
            cluster.problems += tally.failed + warnings
            cluster.check(not tally.without_instance, f"{tally.without_instance} calls found no ready instance")
    cluster.problems += traffic.in_bulk(traffic.read, traffic.confirmed)


def needs_new_cluster(chosen, present_disks):
    return chosen.library == "released" or chosen.instances == 1 or chosen.disks != present_disks


def main(names):
    failed = []
    cluster = new_cluster(SCENES[names[0]].disks)
    for name, following in zip(names, [*names[1:], None]):
        chosen = SCENES[name]
        ends_cluster = not following or needs_new_cluster(SCENES[following], chosen.disks) or bool(chosen.more_files)
        try:
            prepare(cluster, chosen)
            print(time.strftime("%T"), name, "begins with", *(instance.name for instance in cluster.running))
            perform(cluster, chosen)
        except Stuck as stuck:
            cluster.problems.insert(0, str(stuck))
            ends_cluster = True
        print(time.strftime("%T"), name, "FAILED:" if cluster.problems else "passed:", "; ".join(cluster.notes))
        if cluster.problems:
            print(f"  {len(cluster.problems)} problems, beginning with:", *cluster.problems[:10], sep="\n  ")
            failed.append(name)
            cluster.problems.clear()
        if ends_cluster:
            for instance in cluster.running:
                cluster.lose(instance)
            cluster = new_cluster(SCENES[following or name].disks)
    return f"FAILED: {' '.join(failed)}" if failed else 0


if __name__ == "__main__":
    wanted = [argument for argument in sys.argv[1:] if argument != "--check-names"]
    for unknown in set(wanted) - set(SCENES):
        sys.exit(f"'{unknown}' is no scene. Choose some of: {' '.join(SCENES)}")
    if "--check-names" not in sys.argv:
        sys.exit(main(wanted or list(SCENES)))

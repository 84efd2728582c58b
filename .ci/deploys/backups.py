"""The scenes of a cluster with temporary disks and a backup at MinIO. scenes.py registers them."""
import functools
import os
import re
import secrets
import shutil
import subprocess
import tempfile
import threading
import time

from cluster import Cluster
from instances import LOGS, Instance, Stuck, wait_until

URL = "http://10.0.0.254:9000"
KEY, SECRET = "backup", secrets.token_hex(16)
# The rows of killed instances hold the restore back for two minutes.
RESTORE_SECONDS = 480


def request(method, path, *options):
    """Returns the status of a request to MinIO."""
    return subprocess.run(["curl", "-s", "--noproxy", "*", "-o", os.devnull, "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:s3",
                           "--user", f"{KEY}:{SECRET}", "-X", method, *options, f"{URL}/{path}"], capture_output=True, text=True).stdout


@functools.cache
def start_minio():
    """It ends with the namespace of the run."""
    if not shutil.which("minio"):
        raise SystemExit("FAILED: this scene needs minio. Run: .ci/install minio")
    with open(LOGS / "minio.log", "w") as log:
        subprocess.Popen(["minio", "server", "--quiet", "--address", URL.removeprefix("http://"), tempfile.mkdtemp()], stdout=log, stderr=log,
                         env=dict(os.environ, MINIO_ROOT_USER=KEY, MINIO_ROOT_PASSWORD=SECRET, MINIO_UPDATE="off", MINIO_BROWSER="off"))
    wait_until(lambda: request("GET", "") == "200", lambda: f"MinIO does not answer. See {LOGS}/minio.log")


class BackedUpCluster(Cluster):
    def __init__(self):
        super().__init__("backed-up")
        start_minio()
        # Object Lock turns versioning on.
        if request("PUT", self.name, "-H", "x-amz-bucket-object-lock-enabled: true") != "200":
            raise SystemExit(f"FAILED: MinIO has created no bucket. See {LOGS}/minio.log")
        fields = {"kind": "s3", "url": URL, "bucket": self.name, "access-key-id": KEY, "secret-access-key": SECRET}
        self.settings = ["--kepler.disks=temporary", *(f"--kepler.targets.offsite.{name}={value}" for name, value in fields.items())]

    def start(self, *arguments, **options):
        return super().start(*self.settings, "--kepler.backup=offsite", *arguments, **options)

    def await_mirror(self):
        wait_until(lambda: re.search(r"is following with a lag of \d s", self.running[0].health.get("reason", "")),
                   lambda: f"the mirror does not follow: {self.running[0].health}")

    def await_restore(self, began):
        """Notes the time until all instances are ready, and what the restorer has logged."""
        wait_until(lambda: all(instance.is_ready for instance in self.running),
                   lambda: f"the cluster is not ready: {[instance.health for instance in self.running]}", RESTORE_SECONDS)
        restored = [match for instance in self.running for match in re.findall(r"restored bucket files from offsite in (\d+) ms: (.*? MB)", log_of(instance))]
        self.check(len(restored) == 1, f"{len(restored)} instances have logged a restore")
        self.notes += [f"restored {files} in {int(millis) / 1000:.1f} s" for millis, files in restored]
        self.notes.append(f"ready {time.monotonic() - began:.0f} s after the start")


def log_of(instance):
    return (LOGS / f"{instance.name}.log").read_text(errors="replace")


class Ticks:
    """Writes ten small files a second, and notes when each was acknowledged."""

    def __init__(self, cluster):
        self.traffic = cluster.traffic
        self.acknowledged = {}
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()
        time.sleep(5)

    def write(self):
        while not self.ended.wait(0.1):
            name = f"tick-{secrets.token_hex(8)}"
            if self.traffic.call("PUT", name, b"tick")[0] == 200:
                self.acknowledged[name] = time.monotonic()

    def end(self):
        self.ended.set()
        self.thread.join()

    def lost(self, instance):
        """Returns the times of the files that are missing."""
        return [moment for name, moment in self.acknowledged.items() if instance.call("GET", f"/files/{name}")[0] != 200]


def start_three(cluster):
    began = time.monotonic()
    for _ in range(3):
        cluster.start()
    return began


def recreate(cluster):
    """All instances stop together, and new ones start when the last has ended."""
    cluster.await_mirror()
    ticks = Ticks(cluster)
    cluster.stop(*cluster.running)
    ticks.end()
    cluster.await_restore(start_three(cluster))
    lost = ticks.lost(cluster.running[0])
    cluster.check(not lost, f"{len(lost)} of the last {len(ticks.acknowledged)} writes are lost")
    # The key of the scenes is MinIO's own.
    cluster.problems += [line for line in cluster.new_warnings() if "can remove versions" not in line]


def kill_all(cluster):
    """kill -9 of all instances loses no acknowledged write."""
    cluster.await_mirror()
    ticks = Ticks(cluster)
    old = cluster.running
    for instance in old:
        instance.process.kill()
    ticks.end()
    for instance in old:
        cluster.lose(instance)
    cluster.await_restore(start_three(cluster))
    lost = ticks.lost(cluster.running[0])
    cluster.check(ticks.acknowledged and not lost, f"{len(lost)} of the last {len(ticks.acknowledged)} writes are lost")


def killed_restore(cluster):
    """The restoring instance is killed halfway. It returns with its disk only if the others would have no majority."""
    cluster.await_mirror()
    cluster.stop(*cluster.running)
    began = start_three(cluster)

    def restored_files():
        reasons = " ".join(instance.health.get("reason", "") for instance in cluster.running)
        return max(map(int, re.findall(r"restoring bucket files from offsite: (\d+)", reasons.replace(",", ""))), default=0)

    wait_until(lambda: restored_files() >= 500, lambda: f"health shows no progress: {[instance.health for instance in cluster.running]}")
    restorer = next(instance for instance in cluster.running if "restoring bucket files" in log_of(instance))
    if "restored bucket files" in log_of(restorer):
        raise Stuck("the restore has ended before the kill")
    others_suffice = len(cluster.view()["members"]) == 3 and cluster.view()["settled"]
    cluster.notes.append(f"killed after {restored_files()} files, {'without' if others_suffice else 'with'} the return of its disk")
    cluster.stop(restorer, keep_disks=not others_suffice, grace=0)
    cluster.start(disk=None if others_suffice else restorer.disk)
    cluster.await_restore(began)


def staging_clone(cluster):
    """Staging has the settings and the target of production, and its own database and secret."""
    cluster.await_mirror()
    own = [f"--kepler.discovery-name={cluster.name}", *cluster.settings, f"--kepler.cluster-secret={secrets.token_hex(20)}",
           "--spring.flyway.schemas=staging", f"--spring.datasource.url={os.environ['POSTGRES_URL']}&currentSchema=staging"]
    clone = Instance([*own, "--kepler.backup=offsite"], "current", None)
    wait_until(lambda: clone.was_ready or "kepler.restore-from" in clone.health.get("reason", ""), lambda: f"staging has no advice: {clone.health}")
    cluster.check(not clone.was_ready, "staging got ready beside the backup of production")
    clone.stop(30)

    filled = Instance([*own, "--kepler.backup=none", "--kepler.restore-from=offsite"], "current", None)
    filled.await_ready()
    cluster.check(filled.call("GET", f"/files/{cluster.traffic.stock[0]}")[0] == 200, "staging lacks a file of production")
    cluster.check(filled.call("PUT", "/files/of-staging", b"test")[0] == 200, "staging takes no file")
    time.sleep(3)
    filled.stop(30)
    cluster.check(request("GET", f"{cluster.name}/of-staging") == "404", "staging has written to the backup of production")
    Ticks(cluster).end()
    cluster.await_mirror()


PLAYS = [recreate, kill_all, killed_restore, staging_clone]

"""The instances of one application, and the steps that scenes are made of. The actuator is read-only unless a scene opens it."""
import json
import secrets
import shutil
from concurrent.futures import ThreadPoolExecutor

from instances import GRACE_SECONDS, Instance, Stuck, wait_until
from traffic import Traffic


class Cluster:
    def __init__(self, disks):
        self.disks = disks
        self.name = f"shop-{secrets.token_hex(3)}"
        self.instances = []
        self.traffic = Traffic(self.instances)
        self.problems = []
        self.notes = []

    @property
    def running(self):
        """The oldest comes first."""
        return [instance for instance in self.instances if not instance.is_stopping]

    def check(self, holds, problem):
        if not holds:
            self.problems.append(problem)

    def start(self, *arguments, library="current", disk=None):
        temporary = ["--kepler.disks=temporary", "--kepler.backup=none"] if self.disks == "temporary" else []
        self.instances.append(Instance([f"--kepler.discovery-name={self.name}", *temporary, *arguments], library, disk))
        return self.instances[-1]

    def await_ready(self):
        for instance in self.running:
            instance.await_ready()

    def scale_to(self, count, library="current"):
        for _ in range(count - len(self.running)):
            self.start(library=library)
        if len(self.running) > count:
            self.stop(*self.running[:-count])
        self.await_ready()

    def stop(self, *instances, keep_disks=False, grace=GRACE_SECONDS):
        self.traffic.deregister(instances)
        with ThreadPoolExecutor(len(instances)) as pool:
            seconds = max(pool.map(lambda instance: instance.stop(grace), instances))
        self.notes.append(f"{'killed' if seconds >= grace else 'stopped'} after {seconds:.1f} s")
        if not keep_disks:
            for instance in instances:
                shutil.rmtree(instance.disk)

    def restart(self, instance, library="current"):
        self.stop(instance, keep_disks=True)
        self.start(library=library, disk=instance.disk).await_ready()

    def lose(self, instance):
        self.traffic.deregister([instance])
        instance.vanish()
        shutil.rmtree(instance.disk)

    def view(self):
        status, body = self.running[0].call("GET", "/actuator/kepler/view")
        if status != 200:
            raise Stuck(f"{self.running[0].name} shows no view: {status} {body}")
        return json.loads(body)

    def await_member(self, instance):
        wait_until(lambda: any(member["label"].startswith(f"{instance.name}-") for member in self.view()["members"]),
                   lambda: f"{instance.name} has not joined: {instance.health}")

    def await_redundant(self):
        """A cluster of fewer than three is never redundant, and only has to be ready."""
        wait_until(lambda: all(instance.is_ready and (instance.health.get("redundant") or len(self.running) < 3) for instance in self.running)
                   and len(self.view()["members"]) == len(self.running),
                   lambda: f"the cluster is not redundant: {[instance.health for instance in self.running]}")

    def new_warnings(self):
        return [line for instance in self.instances for line in instance.new_warnings()]

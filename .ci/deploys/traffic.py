"""Sends calls to the ready instances in turn, repeats none, and compares each read with what was written."""
import hashlib
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from instances import wait_until

CLIENTS = 2
PAUSE_SECONDS = 0.3


def digest(content):
    return hashlib.sha256(content).digest()


@dataclass
class Tally:
    seconds: list = field(default_factory=list)
    failed: list = field(default_factory=list)
    wrong: list = field(default_factory=list)
    without_instance: int = 0


class Traffic:
    def __init__(self, instances):
        self.instances = instances
        self.balancer = threading.Lock()
        self.turns = itertools.count()
        self.stock = []
        # The digest of the last confirmed write of each file, and those of its failed writes, which may take effect at any time.
        self.confirmed = {}
        self.doubtful = set()
        self.tally = Tally()

    def deregister(self, instances):
        with self.balancer:
            for instance in instances:
                instance.is_stopping = True
        wait_until(lambda: not any(instance.running_calls for instance in instances), lambda: "a call has not ended")

    def call(self, method, name, body=None):
        with self.balancer:
            ready = [instance for instance in self.instances if instance.is_ready and not instance.is_stopping]
            if not ready:
                self.tally.without_instance += 1
                return 0, b""
            turn = next(self.turns)
            instance = ready[turn % len(ready)]
            instance.running_calls.add(turn)
        began = time.monotonic()
        status, answer = instance.call(method, f"/files/{name}", body)
        instance.running_calls.remove(turn)
        self.tally.seconds.append(time.monotonic() - began)
        if status != 200:
            self.tally.failed.append(f"{time.strftime('%T')} {method} {name} at {instance.name}: {status} {answer[:200]}")
        return status, answer

    def expect(self, name, content):
        self.confirmed[name] = digest(content)

    def write(self, name, size):
        content = random.randbytes(size)
        if self.call("PUT", name, content)[0] == 200:
            self.expect(name, content)
        else:
            self.doubtful.add((name, digest(content)))

    def read(self, name):
        status, content = self.call("GET", name)
        found = digest(content)
        if status == 404 or status == 200 and found != self.confirmed.get(name) and (name, found) not in self.doubtful:
            self.tally.wrong.append(f"{time.strftime('%T')} {name} {'is missing' if status == 404 else 'has other content'}")

    def in_bulk(self, action, *arguments):
        """Returns the problems. These calls do not count as traffic, so no client may run."""
        self.tally = tally = Tally()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(action, *arguments))
        return tally.wrong + tally.failed + ["no instance was ready"] * bool(tally.without_instance)

    def fill(self, sizes):
        names = [f"stock-{len(self.stock) + index}" for index in range(len(sizes))]
        self.stock += names
        return self.in_bulk(self.write, names, sizes)

    def client(self, number):
        """Each client writes its own files, so the order of their versions is known."""
        while not self.ended.wait(PAUSE_SECONDS):
            name = f"client-{number}-{random.randrange(50)}"
            action = random.choice(["read stock", "read own", "write"])
            if action == "read stock":
                self.read(random.choice(self.stock))
            elif action == "read own" and name in self.confirmed:
                self.read(name)
            else:
                self.write(name, random.choice([2_000, 100_000]))

    def __enter__(self):
        self.tally = Tally()
        self.ended = threading.Event()
        self.pool = ThreadPoolExecutor(CLIENTS)
        self.clients = self.pool.map(self.client, range(CLIENTS))
        return self.tally

    def __exit__(self, *failure):
        self.ended.set()
        self.pool.shutdown()
        list(self.clients)

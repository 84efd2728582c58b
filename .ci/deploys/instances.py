"""Starts, probes and stops instances as a platform does. Each start has a new network namespace, address and host name."""
import functools
import http.client
import itertools
import json
import os
import re
import secrets
import subprocess
import tempfile
import threading
import time
from pathlib import Path

BUILT = Path("target/deploys").resolve()
LOGS = Path("target/ci/deploys").resolve()
GRACE_SECONDS = 30
SECRET = secrets.token_hex(20)
# Six JVMs share the machine, so the optimising compiler only gets the hashes, which are many times slower without it.
COMPILERS = ["-XX:+UnlockDiagnosticVMOptions", f"-XX:CompilerDirectivesFile={Path('.ci/deploys/compiler.json').resolve()}",
             "-XX:CompileCommand=quiet", "-XX:-DisplayVMOutput"]
numbers = itertools.count(1)


class Stuck(Exception):
    """A scene cannot continue."""


def wait_until(condition, complaint, seconds=180):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Stuck(f"after {seconds} s, {complaint()}")
        time.sleep(0.25)


def ip(*commands):
    for command in commands:
        subprocess.run(["ip", *command.split()], check=True)


def launch(name, library, directory, java, arguments):
    class_path = f"{BUILT}/application.jar:{BUILT}/{library}.jar:{(BUILT / 'libraries').read_text()}"
    with open(LOGS / f"{name}.log", "w") as log:
        return subprocess.Popen(
            [*java, *COMPILERS, "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms256m", "-Xmx512m",
             f"-Djava.io.tmpdir={tempfile.mkdtemp()}", "-cp", class_path, "com.example.files.FilesApplication",
             f"--spring.config.location={BUILT}/application.yaml", "--management.endpoints.web.exposure.include=health,kepler",
             "--management.endpoint.health.probes.enabled=true", "--management.endpoint.health.group.readiness.include=readinessState",
             "--management.endpoint.health.show-details=always", *arguments],
            cwd=directory, stdout=log, stderr=log,
            env=dict(os.environ, HOSTNAME=name, CLUSTER_SECRET=SECRET, SPRING_DATASOURCE_URL=os.environ["POSTGRES_URL"]))


@functools.cache
def class_archive(library):
    """The training run migrates another schema, so the first instances find no table."""
    archive = BUILT / f"{library}.jsa"
    java = ["java", f"-XX:ArchiveClassesAtExit={archive}", "-Dspring.context.exit=onRefresh"]
    if launch(f"training-{library}", library, tempfile.mkdtemp(), java, ["--spring.flyway.schemas=training"]).wait():
        raise SystemExit(f"FAILED: the example does not start. See {LOGS}/training-{library}.log")
    return archive


class Instance:
    def __init__(self, arguments, library, disk):
        number = next(numbers)
        self.name = name = f"app-{number}"
        self.address = f"10.0.0.{number}"
        self.library = library
        self.disk = disk or tempfile.mkdtemp()
        self.is_ready = self.was_ready = self.is_stopping = False
        self.health = {}
        self.running_calls = set()
        ip(f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}", f"link set {name} master hosts up",
           f"-n {name} address add {self.address}/24 dev eth0", f"-n {name} link set eth0 up", f"-n {name} link set lo up")
        java = ["ip", "netns", "exec", name, "java", f"-XX:SharedArchiveFile={class_archive(library)}"]
        self.process = launch(name, library, self.disk, java, arguments)
        self.log = open(LOGS / f"{name}.log", errors="replace")
        threading.Thread(target=self.probe, daemon=True).start()

    def call(self, method, path, body=None):
        """Returns the status and the body. The status is 0 if no whole response came."""
        connection = http.client.HTTPConnection(self.address, 8080, timeout=60)
        try:
            connection.request(method, path, body, {"Content-Type": "application/octet-stream"} if body else {})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as failure:
            return 0, repr(failure).encode()
        finally:
            connection.close()

    def probe(self):
        with open(LOGS / f"{self.name}.health", "w", buffering=1) as history:
            while self.process.poll() is None:
                status, body = self.call("GET", "/actuator/health/readiness")
                health = json.loads(body).get("components", {}).get("kepler", {}).get("details", {}) if body.startswith(b"{") else {}
                if health != self.health:
                    print(time.strftime("%T"), status, health, file=history)
                self.health, self.is_ready = health, status == 200
                self.was_ready |= self.is_ready
                time.sleep(1)
        self.is_ready = False

    def await_ready(self):
        wait_until(lambda: self.is_ready or self.process.poll() is not None, lambda: f"{self.name} is not ready: {self.health}")
        if self.process.poll() is not None:
            raise Stuck(f"{self.name} has ended with {self.process.returncode}")

    def new_warnings(self):
        return [f"{self.name} logs {line.strip()}" for line in self.log.readlines() if re.match(r"\S+ +(WARN|ERROR) ", line)]

    def stop(self, grace):
        """Returns the seconds from SIGTERM to the end of the process."""
        began = time.monotonic()
        self.process.terminate()
        try:
            self.process.wait(grace)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        seconds = time.monotonic() - began
        self.vanish()
        return seconds

    def vanish(self):
        """Cuts the network first, so that no peer sees a connection close."""
        ip(f"link set {self.name} down")
        self.process.kill()
        self.process.wait()

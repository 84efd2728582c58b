"""The processes of the benchmark. Each starts when the first row needs it, and then serves all further rows."""
import base64
import collections
import contextlib
import functools
import json
import os
import random
import runpy
import shutil
import signal
import subprocess
import sys
import time
import types
from pathlib import Path

SOURCES = Path(__file__).resolve().parent
rivals = types.SimpleNamespace(**runpy.run_path(str(SOURCES.parent / 'rivals')))
links, HOST, INSTANCES = rivals.links, rivals.HOST, rivals.NODES
LOOPBACK = '127.0.0.1'
INSTALLATION = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache') / 'keplerfs-ci/command-line'
TICKS_PER_SECOND = os.sysconf('SC_CLK_TCK')

# A side is one way to keep files. Its places are those of Instance.java, one for each JVM of its application.
Side = collections.namedtuple('Side', 'application places servers')


class Failure(Exception):
    """Ends one row, but not the run."""


def output_of(*command, **options):
    done = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, capture_output=True, **options)
    if done.returncode:
        raise Failure(f'{" ".join(map(str, command))} has failed: {done.stdout[-1000:]}{done.stderr[-1000:]}')
    return done.stdout


def require_program(program):
    if not shutil.which(program):
        raise Failure(f'the program {program} is not on the path')


def cpu_seconds(pids):
    """The user and system time of these processes and their children."""
    ticks = 0
    for pid in filter(str.isdigit, os.listdir('/proc')):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = Path(f'/proc/{pid}/stat').read_bytes().rpartition(b')')[2].split()
            if int(pid) in pids or int(fields[1]) in pids:
                ticks += sum(map(int, fields[11:15]))
    return ticks / TICKS_PER_SECOND


def cpu_seconds_when_idle(pids):
    """Waits up to five seconds for work that follows the responses, such as a third replica."""
    used = cpu_seconds(pids)
    for _ in range(50):
        time.sleep(0.1)
        before, used = used, cpu_seconds(pids)
        if used - before < 0.025:
            break
    return used


class Application:
    """JVMs with default options. Instance.java describes their input and output."""

    def __init__(self, site, class_path, instances=INSTANCES):
        command = ['java', *site.options.jvm, '-cp', f'classes:{class_path}', 'Instance']
        self.jvms = [site.network.spawn([*command, str(instance), str(site.options.seed)], cwd=site.home, env=site.variables, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE) for instance in instances]
        self.pids = [jvm.pid for jvm in self.jvms]

    def ask(self, orders, meanwhile=lambda: None):
        """Gives one order to each of the first JVMs, and returns their results."""
        for jvm, order in zip(self.jvms, orders):
            print(json.dumps(order), file=jvm.stdin, flush=True)
        meanwhile()
        answers = [self.answer(jvm) for jvm in self.jvms[:len(orders)]]
        for answer in answers:
            if 'failure' in answer:
                raise Failure(answer['failure'])
        return [answer['result'] for answer in answers]

    def ask_all(self, action, **fields):
        return self.ask([dict(action=action, **fields)] * len(self.jvms))

    def ask_first(self, action, cluster=0, **job):
        return self.ask([dict(action=action, place=dict(cluster=cluster), job=job)])[0]

    @staticmethod
    def answer(jvm):
        for line in jvm.stdout:
            if line.startswith('{'):
                return json.loads(line)
            sys.stderr.write(line)
        sys.exit('a JVM of the application has ended')

    def compilers(self):
        """Returns the ticks that each thread of the JIT compilers has used."""
        ticks = {}
        for thread in (thread for pid in self.pids for thread in Path(f'/proc/{pid}/task').iterdir()):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                name, _, rest = (thread / 'stat').read_bytes().rpartition(b')')
                if b'Compiler' in name:
                    ticks[int(thread.name)] = sum(map(int, rest.split()[11:13]))
        return ticks

    def set_compiler_priority(self, niceness):
        for thread in self.compilers():
            with contextlib.suppress(ProcessLookupError):
                os.setpriority(os.PRIO_PROCESS, thread, niceness)

    def close(self):
        """Lets the JVMs end by themselves, so that a profiler can write its file."""
        for jvm in self.jvms:
            jvm.stdin.close()
        for jvm in self.jvms:
            jvm.wait(60)


class Store:
    """The servers of a store. This base class has none."""

    def __init__(self, site):
        self.site, known = site, len(site.network.servers)
        self.start(site.network)
        links.report(f'{type(self).__name__} is ready')
        self.pids = [server.pid for server in site.network.servers.values()][known:]

    def start(self, network):
        pass

    def maintain(self, seconds):
        """Runs beside a step of puts that takes this long."""

    def flush(self):
        """Writes what the store has put off."""

    def empty(self):
        """Frees the disk, without leaving work for the background."""


class KeplerFS(Store):
    """Three nodes, which the JVMs of an application embed."""

    def __init__(self, site, application, port):
        self.application, self.port = application, port
        super().__init__(site)

    def start(self, network):
        self.application.ask_all('EMBED_WITH_PORTS', place=dict(cluster=self.port))

    def http(self, instance):
        """A JVM calls the node of the next one."""
        return f'{LOOPBACK}:{self.port + 10 + (instance + 1) % len(INSTANCES)}'

    def s3(self, instance):
        return f'{LOOPBACK}:{self.port + 20 + (instance + 1) % len(INSTANCES)}'

    def empty(self):
        """Deleted files keep their chunks for a day, so the same warm JVMs start a new cluster."""
        self.application.ask_all('CLOSE', place=dict(cluster=self.port))
        shutil.rmtree(self.site.home / f'cluster-{self.port}')
        self.start(self.site.network)


class Disk(Store):
    def empty(self):
        for folder in list(self.site.home.glob('disk/*')):
            shutil.rmtree(folder)


class SeaweedFS(Store):
    def start(self, network):
        require_program('weed')
        rivals.start_seaweedfs(network)

    @staticmethod
    def address(instance):
        return f'{HOST}:8888'


class MinIO(Store):
    def start(self, network):
        require_program('minio')
        rivals.start_minio(network)
        self.site.rclone(self.address(0), 'mkdir', 'store:files')
        self.site.create_versioned_bucket(self.address(0), 'versioned')

    @staticmethod
    def address(instance):
        return f'{HOST}:{9000 + instance}'

    def empty(self):
        for folder in list(self.site.home.glob('drive*/[!.]*/*')):
            shutil.rmtree(folder)


class Target(Store):
    """One MinIO node at another site."""

    PORT = 9100

    def start(self, network):
        require_program('minio')
        network.start('target', 0, ['minio', 'server', '--quiet', '--address', f':{self.PORT}', 'data'], **rivals.MINIO_SETTINGS)
        network.wait_for('MinIO', lambda: links.call(self.PORT, 'GET', '/minio/health/cluster'))
        self.ports = {0: self.PORT}

    def address(self, delay_millis=0):
        if delay_millis not in self.ports:
            relay = self.site.network.spawn(['java', '-cp', 'classes', 'DelayingRelay', str(self.PORT), str(delay_millis)],
                                            cwd=self.site.home, stdout=subprocess.PIPE)
            self.ports[delay_millis] = int(relay.stdout.readline())
        return f'{LOOPBACK}:{self.ports[delay_millis]}'

    def new_bucket(self):
        return self.site.create_versioned_bucket(self.address(), self.site.new_name())


class PostgresServer:
    AS_OWNER = ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups']
    # With external storage, PostgreSQL does not try to compress the content.
    TABLES = '''create table files (name text primary key, content bytea not null, note text);
                alter table files alter content set storage external;
                create table documents (name text primary key, file_key text not null)'''

    def __init__(self, site, port, *settings):
        require_program('initdb')
        self.network, self.port, self.data = site.network, port, site.home / site.new_name()
        self.settings = [f'--{each}' for each in (*settings, 'unix_socket_directories=', f'listen_addresses={LOOPBACK}')]
        self.url = f'postgresql://postgres@{LOOPBACK}:{port}/postgres'
        self.data.mkdir(0o700)
        shutil.chown(self.data, 'postgres')

    def create(self, program, *arguments):
        output_of(*self.AS_OWNER, program, '-D', self.data, '--no-sync', *arguments, cwd=self.data)
        return self

    def create_empty(self):
        return self.create('initdb', '--auth=trust', '--no-locale')

    def start(self, first_query='select 1'):
        """Returns the answer to the query as soon as the server gives one."""
        self.process = self.network.spawn([*self.AS_OWNER, 'postgres', '-D', self.data, '-p', str(self.port), *self.settings],
                                          cwd=self.data, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.network.cleanup.callback(self.stop, signal.SIGQUIT)  # SIGKILL would leave its shared memory behind
        deadline = time.monotonic() + 60
        while True:
            try:
                return self.sql(first_query)
            except Failure:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    raise

    def stop(self, how=signal.SIGINT):
        self.process.send_signal(how)
        self.process.wait()

    def sql(self, statement):
        return output_of('psql', '-XAtc', statement, self.url).strip()


class PostgreSQL(Store):
    """A primary and a synchronous standby."""

    PORT = 5432
    # Only this script starts checkpoints. They keep enough segments of the log for reuse, as on a server that has run for long.
    SETTINGS = ['shared_buffers=1GB', 'max_connections=600', 'checkpoint_timeout=1d', 'min_wal_size=2GB', 'max_wal_size=16GB',
                'synchronous_standby_names=*']

    def __init__(self, site):
        super().__init__(site)
        self.pids = [self.primary.process.pid, self.standby.process.pid]

    def start(self, network):
        self.primary = PostgresServer(self.site, self.PORT, *self.SETTINGS).create_empty()
        self.primary.start()
        self.standby = PostgresServer(self.site, self.PORT + 1, *self.SETTINGS).create(
            'pg_basebackup', '-d', self.primary.url, '--write-recovery-conf', '--create-slot', '--slot=standby', '--checkpoint=fast')
        self.standby.start()
        self.primary.sql(PostgresServer.TABLES)
        if self.primary.sql('select sync_state from pg_stat_replication') != 'sync':
            sys.exit('the standby of PostgreSQL is not synchronous')

    def address(self, instance):
        return f'{LOOPBACK}:{self.PORT}'

    def maintain(self, seconds):
        """A server overlaps its checkpoints with its commits, so these leave little for the flush. They are about two seconds apart."""
        begun, checkpoints = time.monotonic(), round(seconds / 2.5)
        for number in range(checkpoints):
            time.sleep(max(0, begun + 0.8 * seconds * (number + 1) / checkpoints - time.monotonic()))
            self.flush()

    def flush(self):
        for server in self.primary, self.standby:
            server.sql('checkpoint')

    def empty(self):
        self.primary.sql('truncate files, documents')
        self.flush()


class Site:
    """Owns the processes and the files of one run."""

    KEPLER_PORT, BASELINE_PORT, NEW_JVMS_PORT, TEMPORARY_PORT = 4000, 4100, 4200, 4300
    TARGET_MILLIS_FOR_PUTS = 50

    def __init__(self, network, options):
        self.network, self.home, self.options = network, network.home, options
        self.random, self.stores, self.applications, self.stored_files = random.Random(options.seed), {}, {}, {}
        self.variables = dict(PATH=os.environ['PATH'], HOME=str(self.home), AWS_EC2_METADATA_DISABLED='true',
                              AWS_ACCESS_KEY_ID=rivals.KEY, AWS_SECRET_ACCESS_KEY=rivals.SECRET, KEPLER_CACHE_DIR=str(INSTALLATION / 'cache'))
        self.free_at_start = self.free_bytes()

    def prepare(self):
        self.home.chmod(0o711)
        (self.home / 'kepler.keys').touch(0o600)
        (self.home / 'kepler.keys').write_text(f'default {base64.b64encode(os.urandom(32)).decode()}\n')
        if subprocess.run(['javac', '-J-XX:TieredStopAtLevel=1', '-proc:none', '-cp', self.options.class_path, '-d', self.home / 'classes',
                           *SOURCES.glob('*.java')]).returncode:
            sys.exit('the application does not compile. --help says what its class path needs')

    def new_seed(self):
        return self.random.getrandbits(62)

    def new_name(self):
        return f'set-{self.new_seed():x}'

    def store(self, kind):
        if kind not in self.stores:
            self.stores[kind] = kind(self)
        return self.stores[kind]

    def application(self, is_baseline=False):
        if is_baseline not in self.applications:
            self.applications[is_baseline] = Application(self, self.options.baseline if is_baseline else self.options.class_path)
            links.report(f'the JVMs of {"the baseline" if is_baseline else "the application"} are {self.applications[is_baseline].pids}')
        return self.applications[is_baseline]

    def new_jvms(self, instances=INSTANCES):
        return contextlib.closing(Application(self, self.options.class_path, instances))

    def kepler(self, is_baseline=False):
        port = self.BASELINE_PORT if is_baseline else self.KEPLER_PORT
        if port not in self.stores:
            self.stores[port] = KeplerFS(self, self.application(is_baseline), port)
        return self.stores[port]

    @functools.cached_property
    def temporary_cluster(self):
        target = self.store(Target)
        self.application().ask_all('EMBED_ON_TEMPORARY_DISK', place=dict(
            cluster=self.TEMPORARY_PORT, address=target.address(self.TARGET_MILLIS_FOR_PUTS), bucket=target.new_bucket()))
        return self.TEMPORARY_PORT

    @functools.cached_property
    def direct_bucket(self):
        return self.store(Target).new_bucket()

    @functools.cached_property
    def launcher(self):
        """The command `kepler` as its archive installs it. It outlasts the run, so only the first run with a jar makes the class archive."""
        if not self.options.jar.is_file():
            raise Failure(f'{self.options.jar} is no file')
        sources = links.REPOSITORY / 'kepler-examples/src/main'
        for name, file in {'bin/kepler': sources / 'archive/bin/kepler', 'lib/kepler.jar': self.options.jar,
                           'conf/kepler.options': sources / 'resources/io/keplerfs/cli/daemon/kepler.options'}.items():
            (INSTALLATION / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(file, INSTALLATION / name)
        output_of('sh', INSTALLATION / 'bin/kepler', 'prepare', env=self.variables)
        links.report('the class archive of the command line is ready')
        return INSTALLATION / 'bin/kepler'

    def command(self, *arguments):
        return output_of('sh', self.launcher, *arguments, cwd=self.home, env=self.variables | dict(
            KEPLER_URL=f'http://{self.kepler().http(0)}', KEPLER_JAVA_OPTS=' '.join(self.options.jvm)))

    def rclone(self, address, *arguments):
        """The remote `store:` is the S3 server at this address."""
        require_program('rclone')
        remote = dict(TYPE='s3', PROVIDER='Minio', ENDPOINT=f'http://{address}', ACCESS_KEY_ID=rivals.KEY, SECRET_ACCESS_KEY=rivals.SECRET)
        return output_of('rclone', *arguments, cwd=self.home, env=self.variables | dict(RCLONE_CONFIG='/dev/null') | {
            f'RCLONE_CONFIG_STORE_{name}': value for name, value in remote.items()})

    def create_versioned_bucket(self, address, bucket):
        self.rclone(address, 'mkdir', f'store:{bucket}')
        self.rclone(address, 'backend', 'versioning', f'store:{bucket}', 'Enabled')
        return bucket

    def side(self, name):
        """Starts what a side needs. `Baseline remote` is the side `remote` of the other release."""
        is_baseline = name.startswith('Baseline ')
        application = self.application(is_baseline)

        def side(kind, servers=(), address=lambda instance: '', bucket='files', cluster=0):
            return Side(application, [dict(kind=kind, cluster=cluster, address=address(each), bucket=bucket) for each in INSTANCES], servers)

        def embedded(kind='EMBEDDED', *arguments, **fields):
            return side(kind, *arguments, cluster=self.kepler(is_baseline).port, **fields)

        def spring(kind):
            return embedded(kind, [self.store(PostgreSQL)], self.store(PostgreSQL).address)

        def peer(kind, store, **fields):
            return side(kind, [self.store(store)], self.store(store).address, **fields)

        return {
            'embedded': embedded,
            'versioned': lambda: embedded(bucket='versioned'),
            'encrypted': lambda: embedded(bucket='encrypted'),
            'paths': lambda: embedded('PATHS', bucket='paths'),
            'Spring': lambda: spring('SPRING'),
            'Spring with known keys': lambda: spring('SPRING_WITH_KNOWN_KEYS'),
            'remote': lambda: side('REMOTE', address=self.kepler(is_baseline).http),
            'HTTP': lambda: side('HTTP', address=self.kepler(is_baseline).http, bucket='v1/files/files'),
            'S3': lambda: side('S3', address=self.kepler(is_baseline).s3),
            'temporary disks': lambda: side('EMBEDDED', [self.store(Target)], cluster=self.temporary_cluster),
            'PostgreSQL': lambda: peer('BYTEA', PostgreSQL),
            'PostgreSQL in a transaction': lambda: peer('BYTEA_IN_TRANSACTION', PostgreSQL),
            'MinIO': lambda: peer('S3', MinIO),
            'MinIO with versions': lambda: peer('S3', MinIO, bucket='versioned'),
            'SeaweedFS': lambda: peer('HTTP', SeaweedFS, bucket='bench'),
            'disk': lambda: side('DISK', [self.store(Disk)], bucket='disk'),
            'direct puts': lambda: side('S3', [self.store(Target)], lambda instance: self.store(Target).address(self.TARGET_MILLIS_FOR_PUTS),
                                        self.direct_bucket),
        }[name.removeprefix('Baseline ')]()

    def free_bytes(self):
        return shutil.disk_usage(self.home).free

    def make_room(self):
        """Empties all stores at once, so that none is compared with a fuller one."""
        if self.free_bytes() < self.free_at_start / 2:
            links.report('the stores are emptied')
            for store in self.stores.values():
                store.empty()
            self.stored_files.clear()
            self.settle()
            self.free_at_start = self.free_bytes()

    def settle(self):
        """Keeps the rest of one side's work out of the time of the next."""
        os.sync()
        cpu_seconds_when_idle([pid for each in (*self.applications.values(), *self.stores.values()) for pid in each.pids])

    def close(self):
        for application in self.applications.values():
            application.close()

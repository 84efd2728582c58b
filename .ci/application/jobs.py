"""What the rows time. A job stages one input, and yields a function that measures one side for some seconds.

That function returns a sample for each figure of the job. A side that has only one figure returns it under the name None.
"""
import collections
import contextlib
import dataclasses
import datetime
import filecmp
import json
import math
import os
import shutil
import time

from servers import (INSTANCES, TICKS_PER_SECOND, Failure, MinIO, PostgreSQL, PostgresServer, Side, Target, cpu_seconds,
                     cpu_seconds_when_idle, output_of)

Input = collections.namedtuple('Input', 'size_bytes files', defaults=[None])
# The value is a rate, or a time in the unit of its row. Only calls have the other fields.
Sample = collections.namedtuple('Sample', 'value latency_nanos cpu_millis compiler_share', defaults=[(), None, None])
OWN = 'KeplerFS'
# A store writes a byte up to four times, so one step takes at most half of the free space.
FREE_BYTES_PER_BYTE = 8
# These limit the files that a row reads or changes. They have many times the bytes that a node caches.
MOST_STORED_FILES, MOST_STORED_BYTES = 6000, 200_000_000
FILES_PER_BULK_DELETE = 100
UNTIL_DONE_SECONDS = 3600


def p99_millis(latency_nanos):
    return sorted(latency_nanos)[math.ceil(0.99 * len(latency_nanos)) - 1] / 1e6


def default_threads(site, size_bytes):
    return site.options.threads or (8 if size_bytes < 1_000_000 else 2)


def file_set(site, size_bytes, files, writers=None, folder=None):
    """A FileSet.java of about this many files."""
    writers = writers or max(count for count in range(1, 1 + len(INSTANCES) * default_threads(site, size_bytes))
                             if count % len(INSTANCES) == 0 and (files % count == 0 or count == len(INSTANCES)))
    return dict(folder=folder or site.new_name() + '/', seed=site.new_seed(), sizeBytes=size_bytes, writers=writers,
                filesEach=max(1, round(files / writers)))


def run_step(side, call, seconds, fresh, stored=None, jvms=len(INSTANCES), is_measured=True):
    """Runs a Caller.Step. Returns its sample, and the number of calls of each thread."""
    application = side.application
    pids = application.pids + [pid for server in side.servers for pid in server.pids]
    writes_content = is_measured and call in Calls.WRITING_CONTENT

    def flush():
        for server in side.servers:
            server.flush()
        os.sync()

    step = dict(call=call, threads=fresh['writers'] // jvms, seconds=seconds, fresh=fresh, stored=stored)
    application.ask([dict(action='PREPARE', place=place, step=step) for place in side.places[:jvms]])
    if call in Calls.PREPARING:
        flush()
        cpu_seconds_when_idle(pids)
    before, compilers, begun = cpu_seconds(pids), application.compilers(), time.monotonic()
    runs = application.ask([dict(action='RUN')] * jvms, lambda: [server.maintain(seconds) for server in side.servers if writes_content])
    if call not in Calls.READING:
        flush()
    took = time.monotonic() - begun if writes_content else max(run['seconds'] for run in runs)
    used = cpu_seconds_when_idle(pids) - before
    compiled = sum(ticks - compilers.get(thread, 0) for thread, ticks in application.compilers().items()) / TICKS_PER_SECOND
    calls = [count for run in runs for count in run['calls']]
    latencies = [nanos for jvm in application.ask([dict(action='VERIFY', calls=calls)] * jvms) for thread in jvm for nanos in thread]
    return Sample(len(latencies) / took, latencies, used * 1e3 / len(latencies), compiled / used if used else 0), calls


def store_files(side, files):
    run_step(side, 'PUT', UNTIL_DONE_SECONDS, files, is_measured=False)
    return files


@contextlib.contextmanager
def local_files(site, size_bytes, count):
    """Yields a file set, and the local directory that has its folder."""
    files = file_set(site, size_bytes, count)
    side = site.side('disk')
    with scratch(site) as root:
        yield store_files(side._replace(places=[place | dict(bucket=str(root)) for place in side.places]), files), root


@contextlib.contextmanager
def scratch(site, path=None):
    """Yields a path that does not exist, and removes what is then there."""
    path = path or site.home / site.new_name()
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def seconds_of(work, *arguments):
    begun = time.monotonic()
    work(*arguments)
    return time.monotonic() - begun


def require(condition, failure):
    if not condition:
        raise Failure(failure)


@dataclasses.dataclass(frozen=True)
class Job:
    # All jobs that share the warm-up repeat their steps in turn before the first round. Any other job warms its warm sides by itself.
    shares_warm_up = False
    warm_sides = ()
    warmup_seconds = 0


@dataclasses.dataclass(frozen=True)
class Calls(Job):
    """Threads that repeat one call of Caller.java."""

    WRITING_CONTENT = {'PUT', 'PUT_IF_ABSENT', 'PUT_IN_PARTS', 'PUT_UNDER_LOCK', 'OVERWRITE', 'PUT_ONE_KEY', 'APPEND', 'COPY'}
    READING = {'GET', 'RANGE', 'HEAD', 'LIST'}
    CHANGING_STORED = {'OVERWRITE', 'SET_NOTE'}
    NEEDING_STORED = READING | CHANGING_STORED | {'REFUSED_PUT', 'COPY'}
    DELETING = {'DELETE', 'DELETE_ALL'}
    PREPARING = DELETING | {'APPEND', 'MOVE'}

    call: str
    jvms: int = len(INSTANCES)
    threads: int = None
    shares_warm_up = True

    @contextlib.contextmanager
    def stage(self, site, given):
        yield lambda name, seconds: {None: self.measure(site, given, name, seconds)}

    def measure(self, site, given, name, seconds):
        site.make_room()
        side, size = site.side(name), given.size_bytes
        writers = self.jvms * (site.options.threads or self.threads or default_threads(site, size))
        count = given.files or min(MOST_STORED_FILES, MOST_STORED_BYTES // size)
        stored = self.stored_files(site, name, side, size, count, writers) if self.call in self.NEEDING_STORED else None
        if self.call == 'DELETE_ALL':
            most_files = writers * FILES_PER_BULK_DELETE * max(1, round(count / writers / FILES_PER_BULK_DELETE))
        elif self.call == 'DELETE':
            most_files = count
        elif self.call in self.WRITING_CONTENT:
            most_files = min(site.free_bytes() // FREE_BYTES_PER_BYTE // size, 1 << 30)
        else:
            most_files = 1 << 30
        fresh = file_set(site, size, most_files, writers, 'new/')
        return run_step(side, self.call, seconds / 2 if self.call in self.READING else seconds, fresh, stored, self.jvms)[0]

    def stored_files(self, site, name, side, size, count, writers):
        """All calls that leave the files as they are share them."""
        key = name, size, count, writers if self.call in self.CHANGING_STORED else None, self.call in self.CHANGING_STORED and self.call
        if key not in site.stored_files:
            site.stored_files[key] = store_files(side, file_set(site, size, count, writers if self.call != 'LIST' else None))
        return site.stored_files[key]


@dataclasses.dataclass(frozen=True)
class SavedPuts(Calls):
    """Its cluster would disturb other rows, so it starts only after their warm-up."""

    call: str = 'PUT'
    threads: int = 11
    shares_warm_up = False
    warm_sides = 'temporary disks', 'direct puts'
    warmup_seconds = 20


@dataclasses.dataclass(frozen=True)
class FirstSeconds(Job):
    """New JVMs put files, and then get them. With the default length of a step, each takes five seconds."""

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            site.make_room()
            servers = [] if name == OWN else [site.store(PostgreSQL)]
            place = dict(kind='BYTEA', address=servers[0].address(0)) if servers else dict(kind='EMBEDDED', cluster=site.NEW_JVMS_PORT, bucket='files')
            with scratch(site, site.home / f'cluster-{site.NEW_JVMS_PORT}'), site.new_jvms() as application:
                if name == OWN:
                    application.ask_all('EMBED', place=place)
                side, writers = Side(application, [place] * len(INSTANCES), servers), len(INSTANCES) * default_threads(site, given.size_bytes)
                files = file_set(site, given.size_bytes, site.free_bytes() // FREE_BYTES_PER_BYTE // given.size_bytes, writers)
                put, calls = run_step(side, 'PUT', 2.5 * seconds, files)
                get, _ = run_step(side, 'GET', 2.5 * seconds, file_set(site, given.size_bytes, 1 << 30, writers), files | dict(filesEach=min(calls)))
            return dict(put=put, get=get)

        yield measure


def tool(site, name):
    """Returns a function that runs a command of `kepler` or of rclone, with the names of rclone."""
    if name != OWN:
        address = site.store(MinIO).address(0)
        return lambda *arguments: site.rclone(address, *arguments)

    def kepler(command, *paths):
        is_upload = not str(paths[0]).startswith('store:')
        words = dict(copyto=['put' if is_upload else 'get'], lsf=['ls'], lsl=['ls', '-l'], sync=['sync'])[command]
        return site.command(*words, *(str(path).replace('store:', 'kepler://' if command == 'sync' else '') for path in paths))

    site.launcher, site.kepler()  # neither start may count as time of a command
    return kepler


def files_in(listing):
    """Leaves out what a profiler prints."""
    return {line for line in listing.splitlines() if '.bin' in line}


@dataclasses.dataclass(frozen=True)
class FileCommands(Job):
    """A command puts one new file, and another gets it."""

    warm_sides = OWN, 'rclone'

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            run, key = tool(site, name), f'store:files/commands/{site.new_name()}.bin'
            with scratch(site) as folder:
                folder.mkdir()
                (folder / 'sent').write_bytes(site.random.randbytes(size))
                site.settle()
                times = dict(put=Sample(seconds_of(run, 'copyto', folder / 'sent', key)), get=Sample(seconds_of(run, 'copyto', key, folder / 'got')))
                require(filecmp.cmp(folder / 'sent', folder / 'got', shallow=False), f'{key} has wrong bytes')
            return times

        size = round(given.size_bytes * site.random.uniform(0.9, 1.1))
        yield measure


@dataclasses.dataclass(frozen=True)
class FolderCommands(Job):
    """A command lists a folder, and another syncs it without finding a change."""

    warm_sides = OWN, 'rclone'

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            run = tool(site, name)
            if name not in details:
                run('sync', folder, remote)
                details[name] = files_in(run('lsl', remote))
                site.settle()
            listed = []
            times = dict(ls=Sample(seconds_of(lambda: listed.append(run('lsf', remote)))), sync=Sample(seconds_of(run, 'sync', folder, remote)))
            require({key.rpartition('/')[2] for key in files_in(*listed)} == set(os.listdir(folder)), 'the listing is wrong')
            require(files_in(run('lsl', remote)) == details[name], 'the sync has changed files')
            return times

        with local_files(site, *given) as (files, root):
            folder, remote, details = root / files['folder'], f'store:files/{files["folder"]}', {}
            yield measure


@dataclasses.dataclass(frozen=True)
class Start(Job):
    """From the start of a new process until it has read one of its files."""

    @contextlib.contextmanager
    def stage(self, site, given):
        def start_node():
            begun = time.monotonic()
            with site.new_jvms(INSTANCES[:1]) as application:
                application.ask_first('START', files=files, directory=str(directory))
                seconds = time.monotonic() - begun
                application.ask_all('CLOSE', place={})
            return seconds

        def start_postgres():
            if not databases:
                databases.append(PostgresServer(site, PostgreSQL.PORT + 2).create_empty())
                databases[0].start()
                databases[0].sql(f'''{PostgresServer.TABLES};
                    insert into files select n, repeat('x', {given.size_bytes})::bytea from generate_series(1, {given.files}) n''')
                databases[0].stop()
                site.settle()
            begun = time.monotonic()
            length = databases[0].start("select length(encode(content, 'escape')) from files where name = '1'")
            seconds = time.monotonic() - begun
            databases[0].stop()
            require(int(length) == given.size_bytes, 'PostgreSQL has a wrong file')
            return seconds

        files, databases = file_set(site, *given), []
        with scratch(site) as directory:
            site.application().ask_first('FILL', files=files, directory=str(directory))
            yield lambda name, seconds: {None: Sample(start_node() if name == OWN else start_postgres())}


def rclone_copy(site, address, source, destination):
    return site.rclone(address, 'copy', '--transfers=32', source, destination)


def timed_download(site, address, source, expected):
    """rclone writes plain files without a sync."""
    with scratch(site) as folder:
        seconds = seconds_of(rclone_copy, site, address, source, folder)
        output_of('diff', '-rq', expected, folder)
    return {None: Sample(seconds)}


@dataclasses.dataclass(frozen=True)
class JoinAndDrain(Job):
    """A fourth node joins and leaves, and each moves three quarters of the files. rclone fetches as many from MinIO."""

    PORT = 4400
    warm_sides = OWN,

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            if name == OWN:
                times = site.application().ask_first('JOIN_AND_DRAIN', files=files)
                return dict(join=Sample(times['joinSeconds']), drain=Sample(times['drainSeconds']))
            return timed_download(site, target.address(), copy, root)

        files, target = file_set(site, *given), site.store(Target)
        with local_files(site, given.size_bytes, given.files * 3 // 4) as (_, root), scratch(site, site.home / f'cluster-{self.PORT}'):
            copy = f'store:{target.new_bucket()}'
            rclone_copy(site, target.address(), root, copy)
            try:
                site.application().ask_first('FORM_CLUSTER', files=files)
                yield measure
            finally:
                site.application().ask_first('STOP_CLUSTER')


@dataclasses.dataclass(frozen=True)
class Sweep(Job):
    """A sweep moves files to the trash, while clients put small files at a fixed pace. Without a sweep, they put for as long as the last one took."""

    warm_sides = OWN,

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            nonlocal sweep_seconds
            if name == 'PostgreSQL':
                bulk_deletes = Calls('DELETE_ALL', jvms=1, threads=1).measure(site, given, name, UNTIL_DONE_SECONDS)
                return {None: Sample(given.files / FILES_PER_BULK_DELETE / bulk_deletes.value)}
            site.make_room()
            sweep = site.application().ask_first('SWEEP' if name == OWN else 'WITHOUT_SWEEP', site.kepler().port,
                                                 files=file_set(site, *given), seconds=sweep_seconds or seconds)
            if name == OWN:
                sweep_seconds = sweep['seconds']
            return dict(time=Sample(sweep['seconds']), p99=Sample(p99_millis(sweep['latencyNanos'])))

        sweep_seconds = None
        yield measure


@dataclasses.dataclass(frozen=True)
class DistantJob(Job):
    DELAY_MILLIS = 20

    @staticmethod
    @contextlib.contextmanager
    def sources(site, given):
        """Yields a file set, a local directory with its files, and the directory of a stopped node with the same."""
        with local_files(site, *given) as (files, root), scratch(site) as node:
            site.application().ask_first('FILL', files=files, directory=str(node))
            yield files, root, node

    @staticmethod
    def back_up(site, files, node, address, bucket):
        """Returns the seconds until the last file has arrived, and the folder of the copies as rclone names it."""
        with scratch(site) as directory:
            shutil.copytree(node, directory)
            site.settle()
            begun_millis = site.application().ask_first('BACK_UP', files=files, directory=str(directory), address=address, bucket=bucket)
        objects = json.loads(site.rclone(site.store(Target).address(), 'lsjson', '--recursive', '--files-only', '--use-server-modtime',
                                         '--no-mimetype', '--exclude=.kepler/**', f'store:{bucket}'))
        last = max((each for each in objects if files['folder'] in each['Path']), key=arrival_of)
        return arrival_of(last) - begun_millis / 1000, f'store:{bucket}/{last["Path"].rpartition("/")[0]}'


def arrival_of(copy):
    return datetime.datetime.fromisoformat(copy['ModTime']).timestamp()


@dataclasses.dataclass(frozen=True)
class Backup(DistantJob):
    warm_sides = OWN,

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            bucket, address, folder = target.new_bucket(), target.address(self.DELAY_MILLIS), root / files['folder']
            if name == OWN:
                took, copies = self.back_up(site, files, node, address, bucket)
            else:
                took, copies = seconds_of(rclone_copy, site, address, folder, f'store:{bucket}'), f'store:{bucket}'
            site.rclone(target.address(), 'check', folder, copies)
            return {None: Sample(took)}

        target = site.store(Target)
        with self.sources(site, given) as (files, root, node):
            yield measure


@dataclasses.dataclass(frozen=True)
class Restore(DistantJob):
    warm_sides = 'warm JVM',

    @contextlib.contextmanager
    def stage(self, site, given):
        def measure(name, seconds):
            address = target.address(self.DELAY_MILLIS)
            if name == 'rclone':
                return timed_download(site, address, copies, root / files['folder'])
            with scratch(site) as directory, site.new_jvms(INSTANCES[:1]) if name == OWN else contextlib.nullcontext(site.application()) as jvms:
                return {None: Sample(jvms.ask_first('RESTORE', files=files, directory=str(directory), address=address, bucket=bucket))}

        target = site.store(Target)
        with self.sources(site, given) as (files, root, node):
            bucket = target.new_bucket()
            _, copies = self.back_up(site, files, node, target.address(), bucket)
            yield measure

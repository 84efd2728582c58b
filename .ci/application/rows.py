"""The rows of the benchmark, in the order in which they run. A goal is the ratio to the peer that a row should reach."""
import collections

from jobs import (OWN, Backup, Calls, FileCommands, FirstSeconds, FolderCommands, Input, JoinAndDrain, Restore, SavedPuts, Start, Sweep)

KIB, KB, MB = 1 << 10, 1000, 1_000_000
RATE = 'calls/s'
Row = collections.namedtuple('Row', 'name title job side cases figure unit')
Case = collections.namedtuple('Case', 'input peer goal')


def row(name, title, job, side, peer, *cases, figure=None, unit=RATE):
    """`peer` is the fastest store for this job, unless a case names a faster one for its input."""
    return Row(name, title, job, side, [each._replace(peer=each.peer or peer) for each in cases], figure, unit)


def of(size_bytes, files=None, goal=None, peer=None):
    return Case(Input(size_bytes, files), peer, goal)


PUT, GET, LIST, OVERWRITE, COPY, MOVE, APPEND = map(Calls, ['PUT', 'GET', 'LIST', 'OVERWRITE', 'COPY', 'MOVE', 'APPEND'])
SMALL, MEDIUM, LARGE = 4 * KIB, 100 * KB, 10 * MB
FEW, MANY = of(SMALL, 120), of(SMALL, 3000)

ROWS = [
    row('put', 'Embedded: `put` of a new key', PUT, 'embedded', 'PostgreSQL', of(SMALL), of(LARGE, peer='MinIO')),
    row('get', 'Embedded: `open`', GET, 'embedded', 'PostgreSQL', of(SMALL, goal=2), of(LARGE)),
    row('overwrite', 'Embedded: overwrites of many quiet keys', OVERWRITE, 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM)),
    row('hot-key', 'Embedded: 32 threads of one JVM put one key', Calls('PUT_ONE_KEY', jvms=1, threads=32), 'embedded', 'PostgreSQL',
        of(SMALL), of(MEDIUM)),
    row('shared-hot-key', 'Embedded: all JVMs put one key', Calls('PUT_ONE_KEY'), 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM)),
    row('if-absent', 'Embedded: `ifAbsent` on a new key', Calls('PUT_IF_ABSENT'), 'embedded', 'PostgreSQL', of(SMALL, goal=0.5), of(MEDIUM, goal=0.5)),
    row('refused-put', 'Embedded: `ifAbsent` on a taken key', Calls('REFUSED_PUT'), 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM)),
    row('range', 'Embedded: a range of 4 KiB', Calls('RANGE'), 'embedded', 'PostgreSQL', of(MEDIUM, goal=0.5), of(LARGE, goal=0.5)),
    row('head', 'Embedded: `find`', Calls('HEAD'), 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM)),
    row('list', 'Embedded: `list`', LIST, 'embedded', 'PostgreSQL', FEW, MANY),
    row('copy', 'Embedded: `copy`', COPY, 'embedded', 'PostgreSQL', of(SMALL), of(LARGE)),
    row('move', 'Embedded: `move`', MOVE, 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM, goal=0.25)),
    row('notes', 'Embedded: a change of notes', Calls('SET_NOTE'), 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM, goal=0.35)),
    row('append', 'Embedded: `append`', APPEND, 'embedded', 'disk', of(100), of(MEDIUM)),
    row('delete', 'Embedded: `delete`', Calls('DELETE'), 'embedded', 'PostgreSQL', of(SMALL, 6000), of(MEDIUM, 1800)),
    row('delete-all', 'Embedded: `deleteAll` of 100 keys', Calls('DELETE_ALL', threads=2), 'embedded', 'PostgreSQL',
        of(SMALL, 6000, goal=0.5), of(MEDIUM, 1800, goal=0.5)),
    row('locked-put', 'Embedded: a put under a `Lease`', Calls('PUT_UNDER_LOCK'), 'embedded', 'PostgreSQL', of(SMALL), of(MEDIUM)),
    row('versioned-put', 'Embedded: overwrites that keep versions', OVERWRITE, 'versioned', 'MinIO with versions', of(SMALL, 1200), of(MB)),
    row('encrypted-put', 'Embedded: `put` with encryption', PUT, 'encrypted', 'PostgreSQL', of(SMALL), of(LARGE, peer='MinIO')),
    row('encrypted-get', 'Embedded: `open` with encryption', GET, 'encrypted', 'PostgreSQL', of(SMALL), of(LARGE)),

    row('spring-store', 'Spring: `store` and its row, in a transaction', PUT, 'Spring', 'PostgreSQL in a transaction',
        of(SMALL, goal=1), of(MEDIUM, goal=1.5)),
    row('spring-respond', 'Spring: `respond`', GET, 'Spring with known keys', 'PostgreSQL', of(SMALL, goal=1), of(MEDIUM, goal=2)),
    row('spring-download', 'Spring: the query for the row, and `respond`', GET, 'Spring', 'PostgreSQL', of(SMALL), of(MEDIUM)),

    row('remote-put', 'Remote client: `put`', PUT, 'remote', 'PostgreSQL', of(SMALL, goal=0.5), of(LARGE, peer='MinIO')),
    row('remote-get', 'Remote client: `open`', GET, 'remote', 'PostgreSQL', of(SMALL, goal=0.5), of(LARGE)),
    row('remote-list', 'Remote client: `list`', LIST, 'remote', 'PostgreSQL', FEW, MANY),
    row('remote-move', 'Remote client: `move`', MOVE, 'remote', 'PostgreSQL', of(SMALL), of(MEDIUM)),

    row('path-write', 'Paths: `Files.write`', PUT, 'paths', 'disk', of(SMALL), of(LARGE)),
    row('path-read', 'Paths: `Files.newInputStream`', GET, 'paths', 'disk', of(SMALL), of(LARGE)),
    row('path-list', 'Paths: `Files.list`', LIST, 'paths', 'disk', FEW, MANY),
    row('path-copy', 'Paths: `Files.copy`', COPY, 'paths', 'disk', of(MEDIUM, goal=0.14), of(LARGE)),
    row('path-move', 'Paths: an atomic move', MOVE, 'paths', 'disk', of(SMALL, goal=0.02), of(MEDIUM, goal=0.02)),
    row('path-append', 'Paths: `Files.write` with `APPEND`', APPEND, 'paths', 'disk', of(100), of(MEDIUM)),

    row('http-put', 'HTTP: PUT', PUT, 'HTTP', 'SeaweedFS', of(SMALL), of(LARGE)),
    row('http-get', 'HTTP: GET', GET, 'HTTP', 'SeaweedFS', of(SMALL), of(LARGE)),

    row('s3-put', 'S3: PutObject', PUT, 'S3', 'MinIO', of(SMALL), of(LARGE, goal=1)),
    row('s3-get', 'S3: GetObject', GET, 'S3', 'MinIO', MANY, of(LARGE)),
    row('s3-list', 'S3: ListObjectsV2', LIST, 'S3', 'MinIO', FEW, MANY),
    row('s3-multipart', 'S3: an upload in parts of 8 MiB', Calls('PUT_IN_PARTS', threads=1), 'S3', 'MinIO', of(12 * MB, goal=1), of(50 * MB, goal=1)),

    *(row(f'cli-{verb}', f'Command line: `kepler {verb}`', FileCommands(), OWN, 'rclone', of(SMALL, goal=goal), of(100 * MB), figure=verb, unit='s')
      for verb, goal in [('put', 0.3), ('get', None)]),
    *(row(f'cli-{verb}', f'Command line: {title}', FolderCommands(), OWN, 'rclone', FEW._replace(goal=goal), MANY._replace(goal=goal),
          figure=verb, unit='s') for verb, title, goal in [('ls', '`kepler ls`', 0.3), ('sync', '`kepler sync` without changes', 0.5)]),

    row('start', 'The start of a JVM and its node', Start(), OWN, 'PostgreSQL', FEW, of(SMALL, 24_000), unit='s'),
    *(row(f'first-{verb}', f'The {verb}s in the first ten seconds of a JVM', FirstSeconds(), OWN, 'PostgreSQL', of(SMALL, goal=goal), of(MEDIUM),
          figure=verb) for verb, goal in [('put', 0.38), ('get', 0.48)]),
    *(row(verb, f'The {verb} of a fourth node', JoinAndDrain(), OWN, 'rclone', of(SMALL, 2400), of(MB, 120), figure=verb, unit='s')
      for verb in ['join', 'drain']),
    row('sweep', 'A sweep that moves the files to the trash', Sweep(), OWN, 'PostgreSQL', of(SMALL, 2400), of(MEDIUM, 1200), figure='time', unit='s'),
    row('sweep-p99', 'The p99 of puts during a sweep', Sweep(), OWN, 'no sweep', of(SMALL, 2400, goal=0.5), of(MEDIUM, 1200, goal=0.5),
        figure='p99', unit='ms'),
    row('backup', 'The first backup, 20 ms away', Backup(), OWN, 'rclone', of(SMALL, 4800, goal=1), of(5 * MB, 48, goal=1), unit='s'),
    row('restore', 'The restore of an application, 20 ms away', Restore(), OWN, 'rclone', of(SMALL, 4800, goal=0.8), of(5 * MB, 48, goal=0.8), unit='s'),
    row('warm-restore', 'The same in a warm JVM', Restore(), 'warm JVM', 'rclone', of(SMALL, 4800), of(5 * MB, 48), unit='s'),
    row('saved-put', 'Puts on temporary disks, whose backup is 50 ms away', SavedPuts(), 'temporary disks', 'direct puts', of(SMALL), of(MB)),
]

package io.keplerfs.sim.pool;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Judges the files of the pool after all callers have stopped, and then deletes them. Its methods let time pass. */
final class Inspection {
    /** A busy log has hundreds of versions, so only the bytes of some of its appends are read. */
    private static final int VERSIONS_READ = 4;

    private final Pool pool;
    private final World world;
    private final Surroundings plan;
    private final UUID home;

    Inspection(Pool pool, UUID home) {
        this.pool = pool;
        this.world = pool.world;
        this.plan = pool.plan;
        this.home = home;
    }

    void judge(Watcher watcher) {
        world.require(
                () -> pool.pairs.stream()
                        .flatMap(pair -> pair.calls(call -> call.kind.isFast() && call.mayHaveChanged()))
                        .noneMatch(call -> plan.isPending(call.through, Objects.requireNonNull(call.version))),
                Duration.ofMinutes(10),
                "a fast write is never delivered");
        Map<FilePair, List<Seen>> watched = new LinkedHashMap<>();
        for (FilePair pair : pool.pairs) {
            if (pair.isDestroyed(plan)) {
                // Its conflicts may be unreadable, so each fast write counts as one.
                pair.calls(call -> call.kind.isFast()).forEach(call -> pair.kept.add(call.version));
                plan.checkDestroyed(pair.bucket, pair.key(0));
                plan.checkDestroyed(pair.bucket, pair.key(1));
            } else if (!pair.calls.isEmpty()) {
                List<Seen> last = pool.insist(
                        "a file is lost: " + pair + " stays unavailable",
                        home,
                        connection -> inspect(pair, connection));
                if (pair.bucket.equals(watcher.bucket)) {
                    watched.put(pair, last);
                }
            }
            if (!pair.hasRivals && !pair.isForgotten(plan)) {
                checkOrder(pair);
            }
        }
        checkEvents(watcher, watched);
    }

    /** The first reads complete the moves of dead callers. After them, every way must find the same. */
    private List<Seen> inspect(FilePair pair, Connection connection) throws IOException {
        BucketCaller direct = new BucketCaller(pool, pair, Way.BUCKET, connection);
        List<Caller> others =
                List.of(new PathCaller(pool, pair, connection), new BucketCaller(pool, pair, Way.WRAPPER, connection));
        if (pair.calls(call -> call.kind == Kind.MOVE).findAny().isPresent()) {
            read(others.get(0), 0);
            read(others.get(0), 1);
        }
        List<Seen> last = new ArrayList<>();
        for (int file = 0; file < 2; file++) {
            Seen seen = read(direct, file);
            Seen other = read(world.anyOf(others), file);
            if (!Objects.equals(seen.records(), other.records())) {
                world.violation("two ways find different files: " + pair + pair.history());
            }
            last.add(seen);
            readKept(pair, file, direct, connection.cluster.bucket(pair.bucket));
        }
        return last;
    }

    private static Seen read(Caller caller, int file) throws UnavailableException {
        return caller.read(file).orElseThrow(() -> new UnavailableException(caller.pair.history()));
    }

    /** Reads the conflicts and the versions of a file. */
    private void readKept(FilePair pair, int file, BucketCaller reader, Bucket bucket) throws KeplerException {
        String key = pair.key(file);
        for (Conflict conflict :
                bucket.conflicts().listPage(ListOptions.prefix(key)).conflicts()) {
            reader.recordsOf(bucket.conflicts().snapshot(key, conflict.loser().version(), GetOptions.defaults()));
            pair.kept.add(conflict.loser().version());
        }
        List<FileInfo> versions = versions(bucket, key).stream()
                .filter(version -> !version.marker())
                .map(FileVersion::file)
                .toList();
        Set<VersionId> appended = pair.calls(call -> call.kind.appends())
                .map(call -> call.version)
                .collect(Collectors.toSet());
        Set<VersionId> ids = new HashSet<>();
        List<List<Integer>> ofUnknownMakers = new ArrayList<>();
        for (FileInfo version : versions) {
            if (!ids.add(version.version())) {
                world.violation("a change has happened twice: " + version + pair.history());
            } else if (!appended.contains(version.version()) || world.random.nextInt(versions.size()) < VERSIONS_READ) {
                List<Integer> content =
                        reader.recordsOf(bucket.versions().snapshot(key, version.version(), GetOptions.defaults()));
                checkBytes(pair, version, content);
                if (pair.calls(call -> call.kind != Kind.HOLD && call.kind != Kind.REMOVAL)
                        .noneMatch(call -> version.version().equals(call.version))) {
                    ofUnknownMakers.add(content);
                }
            }
        }
        pair.kept.addAll(ids);
        pair.calls(call -> call.target() == file && call.way != Way.PATH && call.outcome == Outcome.DONE)
                .forEach(call -> checkVersion(pair, call, ids.contains(call.version)));
        if (!pair.hasRivals && lacksStoreOfPath(pair, file, ofUnknownMakers)) {
            world.violation(
                    "a version is lost: of a path to " + key + ", which has " + ofUnknownMakers + pair.history());
        }
    }

    /** Finds such versions by their records, and counts those of copies and moves. Each removal may have taken one. */
    static boolean lacksStoreOfPath(FilePair pair, int file, List<List<Integer>> versions) {
        List<Call> stores = pair.calls(call -> call.isStoreOfPath() && call.isKept && call.target() == file)
                .toList();
        long unfound = stores.stream()
                .filter(call -> call.kind.appends()
                        ? versions.stream().noneMatch(content -> content.containsAll(call.records))
                        : !call.transfers && !versions.contains(call.records))
                .count();
        return Math.max(unfound, stores.size() - versions.size())
                > pair.removals().filter(removal -> removal.file == file).count();
    }

    private void checkBytes(FilePair pair, FileInfo version, List<Integer> content) {
        pair.calls(call -> version.version().equals(call.version) && !call.records.isEmpty())
                .filter(call -> !call.records.equals(
                        call.kind.appends() && !content.isEmpty()
                                ? content.subList(content.size() - 1, content.size())
                                : content))
                .forEach(call -> world.violation("wrong bytes: " + content + " for " + call + pair.history()));
    }

    /** A version stays until it is removed, and a removed one never comes back. No removal takes one that is held. */
    private void checkVersion(FilePair pair, Call call, boolean exists) {
        boolean mayBeRemoved = pair.removals().anyMatch(removal -> Objects.equals(removal.version, call.version));
        if (!exists && ((call.isKept && !mayBeRemoved) || call.kind == Kind.HOLD) && !pair.hasRivals) {
            world.violation("a version is lost: " + pair + " " + call + pair.history());
        } else if (exists && call.kind == Kind.REMOVAL && !pair.hasRivals) {
            world.violation("a removed version is back: " + pair + " " + call + pair.history());
        }
    }

    private void checkOrder(FilePair pair) {
        FileModel.violation(pair, pool.records).ifPresent(world::violation);
        if (!pair.otherAnswers.isEmpty() && !pair.isDestroyed(plan)) {
            world.violation("a request has two answers: " + pair + " " + pair.otherAnswers.get(0) + pair.history());
        }
    }

    private void checkEvents(Watcher watcher, Map<FilePair, List<Seen>> last) {
        if (!watcher.isWatching()) {
            world.violation("a watch key has become invalid, although its directory exists");
        }
        world.becomesTrue(() -> gaps(watcher, last).findAny().isEmpty(), Duration.ofSeconds(30));
        gaps(watcher, last).findFirst().ifPresent(world::violation);
        watcher.stop();
    }

    private static Stream<String> gaps(Watcher watcher, Map<FilePair, List<Seen>> last) {
        return last.entrySet().stream()
                .flatMap(pair -> Stream.of(0, 1)
                        .flatMap(file ->
                                watcher.gap(pair.getKey(), file, pair.getValue().get(file)).stream()));
    }

    // Nothing is left behind

    /** Deletes all that the pool has left in a bucket that it shares. */
    void empty(String bucket) {
        eraseDestroyed(bucket);
        pool.insist("a file cannot be deleted", home, connection -> {
            remove(connection.cluster.bucket(bucket), Pool::owns);
            return true;
        });
    }

    /** Deletes what the callers know of: their files, their uploads and their directory. Then the bucket must be empty. */
    void deleteBucket() {
        eraseDestroyed(Pool.BUCKET);
        pool.insist("a file cannot be deleted", home, connection -> {
            Bucket bucket = connection.cluster.bucket(Pool.BUCKET);
            versions(bucket, "").stream()
                    .filter(version -> !version.marker()
                            && ReservedKeys.hasLeaseName(version.file().key())
                            && version.file().metadata().containsKey("lease-token"))
                    .forEach(lease -> world.violation("a listing shows a lease: " + lease));
            remove(bucket, Pool::isFile);
            Files.deleteIfExists(connection.fileSystem(bucket).getPath("/" + Pool.DIRECTORY));
            remove(bucket, Pool.DIRECTORY::equals);
            return true;
        });
        pool.insist("something is left behind", home, connection -> {
            Bucket bucket = connection.cluster.bucket(Pool.BUCKET);
            try {
                requireFreeAndDelete(connection);
            } catch (PreconditionFailedException notEmpty) {
                List<String> left = versions(bucket, "").stream()
                        .map(version -> version.file().key())
                        .toList();
                throw new PreconditionFailedException(notEmpty.getMessage() + ": " + left);
            }
            return true;
        });
    }

    private static void requireFreeAndDelete(Connection connection) throws KeplerException {
        try {
            BucketUsage.Count used = connection
                    .cluster
                    .admin()
                    .quotas()
                    .count(Pool.BUCKET)
                    .count()
                    .orElseThrow();
            if (used.bytes() + used.files() + used.olderBytes() + used.olderVersions() + used.partBytes() > 0) {
                throw new PreconditionFailedException("the quota is not free: " + used);
            }
            connection.cluster.deleteBucket(Pool.BUCKET);
        } catch (NotFoundException deleted) {
            // An earlier attempt has lost its answer.
        }
    }

    private void eraseDestroyed(String name) {
        if (!plan.isUnreadable(name, "/")) {
            return;
        }
        for (FilePair pair : pool.pairs) {
            if (pair.bucket.equals(name) && pair.isDestroyed(plan)) {
                pool.insist("a hold stays", home, connection -> releaseHolds(connection.cluster.bucket(name), pair));
                plan.erase(name, pair.key(0));
                plan.erase(name, pair.key(1));
            }
        }
    }

    private static boolean releaseHolds(Bucket bucket, FilePair pair) throws KeplerException {
        for (Call hold : pair.calls(call -> call.kind == Kind.HOLD && call.mayHaveChanged())
                .toList()) {
            try {
                bucket.annotate(
                        pair.key(hold.file), Optional.ofNullable(hold.version), notes -> notes.withHold(Hold.NONE));
            } catch (NotFoundException | CorruptFileException gone) {
                // It holds nothing.
            }
        }
        return true;
    }

    /** Removes the versions, conflicts and uploads of these keys. */
    private void remove(Bucket bucket, Predicate<String> keys) throws KeplerException {
        List<Deletion> deletions = new ArrayList<>();
        for (FileVersion version : Iterables.concat(
                versions(bucket, Tenant.FOLDER),
                versions(bucket, ReservedKeys.DIRECTORY),
                versions(bucket, Tenant.FOLDER + ReservedKeys.DIRECTORY))) {
            FileInfo file = version.file();
            if (keys.test(file.key())) {
                if (file.notes().hold().legal()) {
                    bucket.annotate(file.key(), Optional.of(file.version()), notes -> notes.withHold(Hold.NONE));
                }
                deletions.add(Deletion.ofVersion(file.key(), file.version()));
            }
        }
        for (DeleteResult result : bucket.deleteBatch(deletions)) {
            if (result.failure().isPresent()) {
                throw result.failure().get();
            }
        }
        ListOptions all = ListOptions.prefix(Pool.DIRECTORY);
        for (Conflict conflict : bucket.conflicts().listPage(all).conflicts()) {
            bucket.conflicts().drop(conflict.loser().key(), conflict.loser().version());
        }
        for (PartUploadInfo upload : bucket.partUploads().listPage(all).uploads()) {
            bucket.partUploads().get(upload.key(), upload.id()).abort();
        }
    }

    private static List<FileVersion> versions(Bucket bucket, String prefix) throws KeplerException {
        try {
            return ImmutableList.copyOf(bucket.versions().list(prefix));
        } catch (UncheckedIOException failure) {
            throw (KeplerException) Objects.requireNonNull(failure.getCause());
        }
    }
}

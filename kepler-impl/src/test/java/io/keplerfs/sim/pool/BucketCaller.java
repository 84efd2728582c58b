package io.keplerfs.sim.pool;

import com.google.common.collect.ImmutableList;
import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.restore.FileBackup;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.sim.EarlyExpiry;
import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.whole.SimExpiry;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Changes the files of a pair through a {@link Bucket}, or through a {@link Tenant} that wraps it. */
final class BucketCaller extends Caller {
    private static final String MARK = "mark";
    /** Joins would double a file again and again. */
    private static final int MOST_JOINED_RECORDS = 6;

    private final Bucket bucket;

    private interface Write {
        FileInfo send(PutOptions options) throws IOException;
    }

    BucketCaller(Pool pool, FilePair pair, Way way, Connection connection) {
        super(pool, pair, way, connection);
        Bucket real = connection.cluster.bucket(pair.bucket);
        bucket = way == Way.WRAPPER ? Tenant.of(real) : real;
    }

    private String key(int file) {
        return pair.key(file, way);
    }

    @Override
    void change(Kind kind, int file) throws IOException {
        switch (kind) {
            case PUT, FENCED_PUT, FAST_PUT -> send(kind, file, newRecord(true), null);
            case APPEND -> send(kind, file, newRecord(false), null);
            case CONDITIONAL_PUT -> read(file).ifPresent(base -> send(kind, file, newRecord(true), base));
            case CONDITIONAL_APPEND -> read(file).ifPresent(base -> send(kind, file, newRecord(false), base));
            case DELETE, FAST_DELETE -> delete(kind, file);
            case COPY, JOIN -> join(kind, file);
            case MULTIPART -> putInParts(file);
            case MOVE -> move(file);
            case NOTES -> annotate(file);
            case HOLD -> hold(file);
            case REMOVAL -> remove(file);
            case EXPIRY -> expire(file);
            case RESTORE -> restore(file);
            case BACKUP_RESTORE -> restoreBackup(file);
            default -> throw new IllegalArgumentException("a Bucket has no " + kind);
        }
    }

    @Override
    void appendLine(int file) {
        send(Kind.APPEND, file, newLine(), null);
    }

    /** Replaces the file by one short record. */
    void putLine(int file) {
        send(Kind.PUT, file, newLine(), null);
    }

    /** The same under the id that its node makes, whatever the caller would choose. */
    void putUnderIdOfNode(int file) {
        List<Integer> content = newLine();
        record(Kind.PUT, file, call -> {
            call.records = content;
            acknowledged(call, bucket.put(key(file), pool.records.bytesOf(content)));
        });
    }

    /** Writes the file unless it exists, without a read before. */
    void create(int file) {
        send(Kind.CONDITIONAL_PUT, file, newLine(), Seen.ABSENT);
    }

    // Writes

    private void send(Kind kind, int file, List<Integer> content, @Nullable Seen base) {
        byte[] bytes = pool.records.bytesOf(content);
        if (hasTroubles && kind != Kind.FAST_PUT && world.oneIn(16)) {
            sendBroken(kind, file, bytes);
            return;
        }
        write(
                kind,
                file,
                content,
                base,
                options -> kind.appends()
                        ? bucket.append(key(file), new ByteArrayInputStream(bytes), options)
                        : world.oneIn(2)
                                ? bucket.put(key(file), bytes, options)
                                : Waiting.forResult(
                                        bucket.putAsync(key(file), new ByteArrayInputStream(bytes), options)));
    }

    /** It is no call of the history, so no read may find its record. A pipe without a writer fails at its first read. */
    private void sendBroken(Kind kind, int file, byte[] bytes) {
        InputStream broken = new SequenceInputStream(new ByteArrayInputStream(bytes), new PipedInputStream());
        try {
            FileInfo receipt = kind.appends()
                    ? bucket.append(key(file), broken, PutOptions.defaults())
                    : Waiting.forResult(bucket.putAsync(key(file), broken, PutOptions.defaults()));
            world.violation("an upload that broke off was acknowledged: " + receipt);
        } catch (IOException | IllegalStateException expected) {
            world.count("broken stream");
        }
    }

    private void write(Kind kind, int file, List<Integer> content, @Nullable Seen base, Write write) {
        record(kind, file, call -> {
            call.records = content;
            call.seen = base;
            call.token = kind == Kind.FENCED_PUT ? pool.nextToken() : 0;
            PutOptions options = optionsOf(call);
            Retries.Attempt<FileInfo> attempt =
                    retried -> write.send(retried.map(options::retryOf).orElse(options));
            acknowledged(call, new Retries(this, call).untilKnown(attempt, receipt -> Optional.of(receipt.version())));
        });
    }

    private PutOptions optionsOf(Call call) {
        PutOptions options = PutOptions.defaults().withTimeout(timeout()).withDurability(durabilityOf(call));
        call.version = drawId(call);
        options = call.version == null ? options : options.withVersion(call.version);
        options = call.token == 0 ? options : options.withFencingToken(call.token);
        if (call.seen == null) {
            return options;
        }
        return call.seen.exists() ? options.withIfMatch(String.valueOf(call.seen.version())) : options.withIfAbsent();
    }

    /** Callers choose every other id: with the time of their node, without a time, or with one that is years ago. */
    private @Nullable VersionId drawId(Call call) {
        if (connection.makesIds() && !call.kind.isFast()) {
            return null;
        }
        return switch (call.kind.isFast() ? 0 : world.random.nextInt(8)) {
            case 0, 1 -> connection.newId();
            case 2 -> new VersionId(new UUID(connection.random(), connection.random()));
            case 3 -> VersionId.notBefore(connection.now().toEpochMilli() / 2, connection.random());
            default -> null;
        };
    }

    private Durability durabilityOf(Call call) {
        return call.kind.isFast()
                ? Durability.FAST
                : hasTroubles && world.oneIn(8) ? Durability.ALL : Durability.QUORUM;
    }

    private Duration timeout() {
        return hasTroubles && !pool.isHealthy()
                ? Duration.ofMillis(world.random.nextInt(300, 20_000))
                : PutOptions.DEFAULT_TIMEOUT;
    }

    private void acknowledged(Call call, FileInfo receipt) {
        if (call.version != null && !call.version.equals(receipt.version())) {
            world.violation("the receipt is of another write: " + receipt + " for " + call);
        }
        call.version = receipt.version();
        call.isKept = !call.kind.isFast()
                && (receipt.versioned() || pool.plan.mustKeepVersion(pair.bucket, call.through, call.calledNanos));
    }

    private void delete(Kind kind, int file) {
        record(kind, file, call -> {
            call.token = kind == Kind.DELETE && pool.has(Kind.FENCED_PUT) && world.oneIn(4) ? pool.nextToken() : 0;
            call.version = drawId(call);
            DeleteOptions options =
                    DeleteOptions.defaults().withTimeout(timeout()).withDurability(durabilityOf(call));
            options = call.version == null ? options : options.withVersion(call.version);
            DeleteOptions first = call.token == 0 ? options : options.withFencingToken(call.token);
            Retries.Attempt<Boolean> attempt = retried -> {
                boolean existed =
                        bucket.delete(key(file), retried.map(first::retryOf).orElse(first));
                // At level 6, a repeated delete can say that a missing file has existed, but not the opposite.
                if (!kind.isFast() && (call.hasLedger || retried.isEmpty() || !existed)) {
                    call.seen = existed ? Seen.PRESENT : Seen.ABSENT;
                }
                return existed;
            };
            new Retries(this, call).untilKnown(attempt, any -> Optional.empty());
        });
    }

    /** Copies a version that others may replace meanwhile. A join adds the other file of the pair, or else cuts its source in two. */
    private void join(Kind kind, int file) throws IOException {
        FilePair from = kind == Kind.COPY ? pool.neighbourOf(pair) : pair;
        int source = from == pair ? 1 - file : 0;
        BucketCaller reader = new BucketCaller(pool, from, way, connection);
        Seen first = reader.readPresent(source).orElse(null);
        if (first == null) {
            return;
        }
        pair.sources.add(from);
        Piece whole = reader.pieceOf(source, first);
        List<Integer> content = Objects.requireNonNull(first.records());
        List<Piece> pieces = List.of(whole);
        if (kind == Kind.JOIN) {
            Seen second = read(file).filter(Seen::exists).orElse(Seen.ABSENT);
            List<Integer> more = Objects.requireNonNullElse(second.records(), List.of());
            if (!more.isEmpty() && Collections.disjoint(content, more) && more.size() < MOST_JOINED_RECORDS) {
                content = ImmutableList.<Integer>builder()
                        .addAll(content)
                        .addAll(more)
                        .build();
                pieces = List.of(whole, pieceOf(file, second));
            } else if (!content.isEmpty()) {
                int cut = world.random.nextInt(1, pool.records.bytesOf(content).length);
                pieces = List.of(whole.withRange(0, cut), whole.withRange(cut, Piece.TO_END));
            }
        }
        List<Piece> all = pieces;
        write(kind, file, content, null, options -> bucket.join(key(file), all, options));
    }

    private Piece pieceOf(int file, Seen version) {
        return new Piece(pair.bucket, key(file), Optional.ofNullable(version.version()), 0, Piece.TO_END);
    }

    private void putInParts(int file) throws IOException {
        List<Integer> content = newRecord(true);
        byte[] bytes = pool.records.bytesOf(content);
        PartUpload upload = bucket.beginParts(key(file), PutOptions.defaults());
        upload.put(2, Arrays.copyOfRange(bytes, bytes.length / 2, bytes.length));
        upload.put(1, Arrays.copyOf(bytes, bytes.length / 2));
        record(Kind.MULTIPART, file, call -> {
            call.records = content;
            acknowledged(call, upload.complete(PutOptions.defaults().withTimeout(timeout())));
            if (hasTroubles && world.oneIn(3)) {
                completeAgain(call, upload);
            }
        });
    }

    /** A repeated completion returns the same version, and leaves later writes in place. */
    private void completeAgain(Call call, PartUpload upload) throws IOException {
        call.remarks += " (retried)";
        world.threads.sleep(world.upTo(100));
        try {
            acknowledged(call, upload.complete(PutOptions.defaults()));
        } catch (UnavailableException | IndeterminateException | Killed unknown) {
            // The first answer stands.
        }
    }

    private void move(int file) throws IOException {
        readPresent(file);
        record(Kind.MOVE, file, call -> {
            call.transfers = true;
            try {
                acknowledged(call, bucket.move(key(file), key(1 - file)));
            } catch (PreconditionFailedException sourceHasChanged) {
                call.keepsSource = true;
                call.remarks += " (the copy stays)";
            }
        });
    }

    private void annotate(int file) throws IOException {
        readPresent(file);
        record(Kind.NOTES, file, call -> {
            call.seen = Seen.PRESENT;
            bucket.annotate(key(file), Optional.empty(), notes -> notes.with(MARK, Integer.toString(call.number)));
        });
    }

    // Versions

    private List<FileVersion> versionsOf(int file) throws IOException {
        readPresent(file);
        return bucket.versions()
                .listPage(ListOptions.prefix(key(file)).withPageSize(3), Optional.empty())
                .versions();
    }

    private void hold(int file) throws IOException {
        readPresent(file)
                .map(Seen::version)
                .ifPresent(version -> record(Kind.HOLD, file, call -> {
                    call.version = version;
                    bucket.annotate(
                            key(file), Optional.of(version), notes -> notes.withHold(Hold.NONE.withLegal(true)));
                }));
    }

    private void remove(int file) throws IOException {
        List<FileVersion> newestFirst = versionsOf(file);
        if (newestFirst.isEmpty()) {
            return;
        }
        FileInfo newest = newestFirst.get(0).file();
        VersionId version = world.anyOf(newestFirst).file().version();
        pair.kept.add(version);
        record(Kind.REMOVAL, file, call -> {
            call.version = version;
            call.removesNewest = version.equals(newest.version());
            bucket.versions().delete(key(file), version, DeleteOptions.ifMatch(newest.etag()));
        });
    }

    private void restore(int file) throws IOException {
        List<Conflict> conflicts = way == Way.BUCKET && pool.has(Kind.FAST_PUT)
                ? bucket.conflicts().listPage(ListOptions.prefix(key(file))).conflicts().stream()
                        .filter(any -> !any.isDelete())
                        .toList()
                : List.of();
        if (!conflicts.isEmpty()) {
            Conflict conflict = world.anyOf(conflicts);
            VersionId loser = conflict.loser().version();
            pair.kept.add(loser);
            List<Integer> content = recordsOf(bucket.conflicts().snapshot(key(file), loser, GetOptions.defaults()));
            record(Kind.RESTORE, file, call -> {
                call.records = content;
                acknowledged(call, bucket.conflicts().promote(conflict, PutOptions.defaults()));
            });
            return;
        }
        List<FileVersion> versions =
                versionsOf(file).stream().filter(version -> !version.marker()).toList();
        if (!versions.isEmpty()) {
            FileInfo old = versions.get(versions.size() - 1).file();
            List<Integer> content =
                    recordsOf(bucket.versions().snapshot(key(file), old.version(), GetOptions.defaults()));
            write(
                    Kind.RESTORE,
                    file,
                    content,
                    null,
                    options -> bucket.join(key(file), List.of(Piece.of(old)), options));
        }
    }

    /** Backs the file up, mostly changes it, and restores it. Without {@code --overwrite}, that may only fill a gap. */
    private void restoreBackup(int file) throws IOException {
        Seen original = readPresent(file).orElse(null);
        if (original == null) {
            return;
        }
        FileBackup backup = new FileBackup(bucket.versions()
                .snapshot(
                        key(file),
                        Objects.requireNonNull(original.version()),
                        GetOptions.defaults().withStoredBytes()));
        Kind mishap = world.anyOf(List.of(Kind.PUT, Kind.DELETE, Kind.DELETE, Kind.APPEND));
        if (pool.has(mishap)) {
            prepare(mishap, file);
        }
        boolean overwrites = mishap == Kind.DELETE ? world.oneIn(4) : !world.oneIn(4);
        Body attempt = call -> {
            call.records = Objects.requireNonNull(original.records());
            MirrorCopy.Finding finding = backup.restore(
                    bucket, overwrites, connection.now(), pair.timeOfRestore(connection.node.clusterMillis()));
            call.remarks += " (" + finding.outcome() + ")";
            // A restore also replaces a file that it has failed to read.
            call.seen = overwrites || connection.hasFailed() ? null : Seen.ABSENT;
            switch (finding.outcome()) {
                case RESTORED -> world.count("restored backup");
                case EQUAL -> {
                    call.findsEqual = true;
                    call.seen = new Seen(true, call.records, null, null);
                }
                case KEPT -> throw new PreconditionFailedException(finding.detail());
                default -> throw new IOException(finding.toString());
            }
        };
        if (record(Kind.BACKUP_RESTORE, file, attempt).outcome == Outcome.NOTHING && !connection.isDead()) {
            record(Kind.BACKUP_RESTORE, file, attempt);
        }
    }

    private void expire(int file) throws IOException {
        if (readPresent(file).isEmpty() || connection.isDead()) {
            return;
        }
        EarlyExpiry.round(
                connection.cluster,
                SimExpiry.timesOf(world.threads, connection.node),
                bucket,
                key(file),
                deletion -> expire(file, deletion));
    }

    private void expire(int file, Deletion deletion) {
        if (deletion.key().equals(key(file)) && deletion.version().isEmpty()) {
            record(Kind.EXPIRY, file, call -> {
                VersionId old = VersionId.parse(deletion.options().ifMatch().orElseThrow());
                call.seen = new Seen(true, null, old, null);
                bucket.delete(deletion.key(), deletion.options());
            });
        }
    }

    // Reads

    @Override
    Optional<Seen> read(int file) {
        return Optional.ofNullable(record(Kind.READ, file, call -> call.seen = find(call, file)).seen);
    }

    /** Only a listing that lacks the file says something. */
    void list(int file) {
        record(Kind.READ, file, call -> {
            call.isListing = true;
            if (bucket.listPage(ListOptions.prefix(key(file))).files().isEmpty()) {
                call.seen = Seen.ABSENT;
            }
        });
    }

    private Seen find(Call call, int file) throws IOException {
        FileSnapshot found;
        try {
            GetOptions options = GetOptions.defaults().withTimeout(timeout());
            found = bucket.snapshot(key(file), pool.isHealthy() ? options.withVerifySha256() : options);
        } catch (NotFoundException absent) {
            return Seen.ABSENT;
        }
        FileInfo info = found.info();
        pair.hasVersions |= info.versioned();
        List<Integer> content = recordsOf(found);
        if (info.isEncrypted()) {
            checkKeystreams(info, content);
        }
        call.dateMillis = FileNotes.modifiedAt(info).toEpochMilli();
        int mark = Integer.parseInt(info.notes().pairs().getOrDefault(MARK, "0"));
        return new Seen(true, content, info.version(), mark);
    }

    private void checkKeystreams(FileInfo file, List<Integer> content) {
        try {
            FileSnapshot stored = bucket.versions()
                    .snapshot(file.key(), file.version(), GetOptions.defaults().withStoredBytes());
            pool.records.checkKeystreams(pool.records.bytesOf(content), bytesOf(stored), stored.parts(), pair);
        } catch (KeplerException replaced) {
            // A later read checks the next version.
        }
    }

    List<Integer> recordsOf(FileSnapshot file) throws KeplerException {
        return pool.records.parse(bytesOf(file), pair);
    }

    private static byte[] bytesOf(FileSnapshot file) throws KeplerException {
        return Waiting.forResult(file.readAsync(0, (int) file.info().sizeBytes()));
    }

    @Override
    Optional<Outcome> outcomeOf(Call call, IOException failure) {
        boolean isRefused = failure instanceof PreconditionFailedException;
        boolean isMissing = failure instanceof NotFoundException;
        call.isBlocked = isMissing && call.kind == Kind.MOVE;
        Outcome outcome = switch (call.kind) {
            // A source can vanish, and an upload can expire.
            case MOVE, COPY, JOIN, RESTORE -> isMissing ? Outcome.NOTHING : null;
            case MULTIPART -> isMissing || Pool.isFromBeforeEncryption(failure) ? Outcome.NOTHING : null;
            // A restore gives up if the file changes while it compares or writes. One that keeps a newer file has a
            // condition.
            case BACKUP_RESTORE ->
                call.seen != null && isRefused ? Outcome.REFUSED : isRefused || isMissing ? Outcome.NOTHING : null;
            case NOTES -> isMissing ? Outcome.REFUSED : null;
            case EXPIRY ->
                isRefused && mayHaveNewNotes() ? Outcome.NOTHING : isRefused || isMissing ? Outcome.REFUSED : null;
            case HOLD -> isMissing || failure instanceof InvalidRequestException ? Outcome.NOTHING : null;
            case REMOVAL ->
                isRefused || (failure instanceof ForbiddenException && isHeld(call)) ? Outcome.NOTHING : null;
            // A bucket that keeps versions takes no fast write, and neither does a member without data.
            case FAST_PUT, FAST_DELETE -> failure instanceof InvalidRequestException ? Outcome.NOTHING : null;
            default -> isRefused ? Outcome.REFUSED : null;
        };
        return Optional.ofNullable(outcome);
    }

    /** An expiry also names the notes that it has judged. The claim of a move is a note. */
    private boolean mayHaveNewNotes() {
        return pair.calls(call -> call.kind == Kind.NOTES || call.kind == Kind.HOLD || call.kind == Kind.MOVE)
                .findAny()
                .isPresent();
    }

    private boolean isHeld(Call removal) {
        return pair.calls(call -> call.kind == Kind.HOLD && call.mayHaveChanged())
                .anyMatch(hold -> Objects.equals(hold.version, removal.version));
    }
}

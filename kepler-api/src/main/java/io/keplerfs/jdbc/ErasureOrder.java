package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.TrashBucket;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Excerpt;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;

/**
 * An order to erase a key or a folder. It is a file below {@code STATE_KEY/erase/} in the trash, with the note {@code target}. The note
 * {@code query}, the {@link KeySources} and the {@link PathDatabases} say which queries may carry it out, and {@code bucket} has the time at which the bucket of the
 * files was created.
 *
 * <pre>
 * unconfirmed  stored before the transaction ends. It erases nothing, and a rollback deletes it
 * committed    the note "committed" has the end of the transaction, in milliseconds since 1970 by the clock of a node. The note
 *              "committed-in-cluster" has it in the time of the cluster, which counts until the bucket is made anew
 * narrowed     a pass has left files, whose keys are the content, as one piece of KeysInUse. The order covers no others any more.
 *              The key of a spared file is there with a NUL before it, and the note "spared" counts those keys.
 *              A key has the character 1 before it if its upload began before the order, and its file will not tell that
 * inert        narrowed to spared files only. It erases nothing, and stays until they have gone or a later order names them
 * </pre>
 */
record ErasureOrder(FileInfo file) {
    private static final String FOLDER = "/erase/";
    private static final String PREFIX = "prefix";
    private static final String TARGET = "target";
    private static final String QUERY = "query";
    private static final String BUCKET = "bucket";
    private static final String COMMITTED = "committed";
    private static final String COMMITTED_IN_CLUSTER = "committed-in-cluster";
    private static final String SPARED = "spared";
    private static final String MARK_OF_SPARED = "\0";
    private static final String MARK_OF_BEGUN = "\1";

    /** Orders for one target can have the same time, and each needs its own file. */
    private static final int MOST_AT_ONCE = 100;

    /** When the bucket of the files and its trash were created. */
    record Creations(String ofBucket, Instant ofTrash) {
        static Creations read(SweepSettings settings) throws KeplerException {
            return new Creations(
                    creationOfBucket(settings),
                    settings.cluster().bucketInfo(settings.path().trash()).createdAt());
        }
    }

    /**
     * The keys that an order may still erase, and those that it only reports, because a pass has found a row for them.
     *
     * @param begun the erasable keys whose files count as older than the order. Only orders from before the note of {@link
     *     io.keplerfs.inner.OutboxNote.PutTime} have any
     */
    record Scope(Predicate<String> erasable, Predicate<String> spared, Predicate<String> begun) {}

    /** @throws IllegalArgumentException if the target is not below the path */
    static ErasureOrder store(SweepSettings settings, String target, Instant now) throws KeplerException {
        UploadPath path = settings.path();
        if (!UploadPath.isPossibleKey(target) || !path.covers(target) || target.equals(path.prefix())) {
            throw new IllegalArgumentException(
                    "cannot erase '" + Excerpt.of(UploadPath.withoutName(target)) + "'. Name a key or a folder below "
                            + path + ", without the bucket, such as " + path.prefix() + "42/");
        }
        TrashBucket.prepare(settings.cluster(), path);
        PutOptions options = PutOptions.ifAbsent()
                .withNotes(settings.sources()
                        .addTo(new PathDatabases(settings).addTo(Notes.NONE, now))
                        .with(PREFIX, path.prefix())
                        .with(TARGET, target)
                        .with(QUERY, settings.queryHash())
                        .with(BUCKET, creationOfBucket(settings)));
        for (int attempt = 1; ; attempt++) {
            String key = folder(settings) + StoredKeys.hash(now + " " + attempt + " " + target);
            try {
                return new ErasureOrder(trash(settings).put(key, new byte[0], options));
            } catch (PreconditionFailedException taken) {
                if (attempt == MOST_AT_ONCE) {
                    throw taken;
                }
            }
        }
    }

    /** Includes the orders from before the path was widened or narrowed. */
    static List<ErasureOrder> all(SweepSettings settings) throws KeplerException {
        return open(settings).stream().filter(order -> order.isFor(settings)).toList();
    }

    /** As {@link #all}, with the orders of the bucket for which this process has no sweeper, as after a change of the folder. */
    static List<ErasureOrder> open(SweepSettings settings) throws KeplerException {
        String bucket = settings.path().bucket();
        return StoredKeys.list(trash(settings), UploadPath.STATES).stream()
                .filter(file -> file.key().contains(FOLDER))
                .map(ErasureOrder::new)
                .filter(order -> !order.target().isEmpty())
                .filter(order -> order.isFor(settings)
                        || SweptPath.find(settings.cluster(), bucket, order.target())
                                .isEmpty())
                .toList();
    }

    boolean isFor(SweepSettings settings) {
        return pathIn(settings).overlaps(settings.path());
    }

    /** Whether no application sweeps the path of this order any more. */
    boolean isAbandoned(SweepSettings settings, Instant now) throws KeplerException {
        return trash(settings)
                .find(pathIn(settings).stateKey())
                .filter(state -> SweepState.isAlive(state, now))
                .isEmpty();
    }

    private UploadPath pathIn(SweepSettings settings) {
        return new UploadPath(settings.path().bucket(), note(PREFIX));
    }

    private static String creationOfBucket(SweepSettings settings) throws KeplerException {
        return Long.toString(settings.cluster()
                .bucketInfo(settings.path().bucket())
                .createdAt()
                .toEpochMilli());
    }

    /**
     * A restore by hand gives each file a new time, so that the order cannot tell it from a later upload. The restore of an empty cluster
     * keeps the times, and only that one can make an order older than the trash that it is in.
     */
    boolean hasLostItsTimes(Creations now) {
        return !note(BUCKET).equals(now.ofBucket) && !file.modifiedAt().isBefore(now.ofTrash);
    }

    /**
     * Another query may lack a table whose rows the application has kept, unless it reads all that the query of the order did. A sweep also
     * ignores the keys outside its path.
     */
    boolean isOfQuery(SweepSettings settings) {
        return settings.path().covers(target())
                && (note(QUERY).equals(settings.queryHash())
                        || settings.sources().includes(KeySources.in(file.notes())))
                && new PathDatabases(settings).mayCarryOut(file);
    }

    /** The rows of another environment say nothing about the files that this order means. */
    boolean isOfDatabase(SweepSettings settings) {
        return new PathDatabases(settings).includesThoseOf(file);
    }

    private String note(String name) {
        return file.notes().pairs().getOrDefault(name, "");
    }

    private static String folder(SweepSettings settings) {
        return settings.path().stateKey() + FOLDER;
    }

    private static Bucket trash(SweepSettings settings) {
        return settings.cluster().bucket(settings.path().trash());
    }

    /**
     * @param sinceStored how long the transaction went on after the order was stored
     * @param sinceEnd how long ago it has ended
     */
    void commit(SweepSettings settings, Duration sinceStored, Duration sinceEnd) throws KeplerException {
        long millis = file.modifiedAt().plus(sinceStored).toEpochMilli();
        Notes notes = file.notes().with(COMMITTED, Long.toString(millis));
        Optional<InnerBucket> inner = InnerBucket.of(trash(settings));
        if (inner.isPresent()) {
            long stored = file.version().notBeforeMillis().orElse(0);
            OptionalLong now = Waiting.forResult(inner.get().newIdAsync()).notBeforeMillis();
            long ended = Math.max(stored, now.orElse(0) - sinceEnd.toMillis());
            notes = notes.with(COMMITTED_IN_CLUSTER, Long.toString(ended));
        }
        var unused = trash(settings)
                .put(file.key(), new byte[0], PutOptions.defaults().withNotes(notes));
    }

    /**
     * An order that was written again since its listing stays as it is.
     *
     * @param spared some of the keys
     */
    void narrowTo(SweepSettings settings, Collection<String> keys, Set<String> spared, Predicate<String> begun)
            throws KeplerException {
        List<String> marked = keys.stream()
                .map(key -> spared.contains(key) ? MARK_OF_SPARED + key : begun.test(key) ? MARK_OF_BEGUN + key : key)
                .toList();
        byte[] content = KeysInUse.of(marked).toPieces(keys.size()).get(0);
        try {
            if (content.length != file.sizeBytes() || spared.size() != SweepState.number(file.notes(), SPARED)) {
                String creation = creationOfBucket(settings);
                Notes counted = file.notes().with(SPARED, Integer.toString(spared.size()));
                Notes notes = note(BUCKET).equals(creation)
                        ? counted
                        : counted.with(BUCKET, creation).without(COMMITTED_IN_CLUSTER);
                var unused = trash(settings)
                        .put(
                                file.key(),
                                content,
                                PutOptions.ifMatch(file.etag()).withNotes(notes));
            }
        } catch (PreconditionFailedException | NotFoundException changed) {
            // The next pass looks at it again.
        }
    }

    /** An order that was written again since its listing stays. */
    void delete(SweepSettings settings) throws KeplerException {
        try {
            var unused = trash(settings).delete(file.key(), DeleteOptions.ifMatch(file.etag()));
        } catch (PreconditionFailedException | NotFoundException changed) {
            // The next pass looks at it again.
        }
    }

    /** Reads which keys the order still covers. */
    Scope loadScope(SweepSettings settings) throws KeplerException {
        if (!isNarrowed()) {
            return new Scope(this::names, key -> false, key -> false);
        }
        try {
            KeysInUse left = KeysInUse.ofPiece(trash(settings).get(file.key()));
            Predicate<String> begun = key -> left.contains(MARK_OF_BEGUN + key);
            return new Scope(begun.or(left::contains), key -> left.contains(MARK_OF_SPARED + key), begun);
        } catch (NotFoundException completed) {
            return new Scope(key -> false, key -> false, key -> false);
        }
    }

    /** Whether a pass has spared this key, and the order still reports it. */
    boolean hasSpared(SweepSettings settings, String key) throws KeplerException {
        return names(key)
                && SweepState.number(file.notes(), SPARED) > 0
                && loadScope(settings).spared().test(key);
    }

    String target() {
        return note(TARGET);
    }

    /** A target without its closing slash stands for the key and for the folder of that name. */
    String targetFolder() {
        return target().endsWith("/") ? target() : target() + "/";
    }

    boolean names(String key) {
        return key.equals(target()) || key.startsWith(targetFolder());
    }

    boolean overlaps(ErasureOrder other) {
        return names(other.target()) || other.names(target());
    }

    boolean isCommitted() {
        return file.notes().pairs().containsKey(COMMITTED);
    }

    boolean isSameCommit(ErasureOrder other) {
        return other.isCommitted() && other.file.key().equals(file.key());
    }

    boolean isNarrowed() {
        return file.sizeBytes() > 0;
    }

    boolean isInert() {
        return isNarrowed() && file.sizeBytes() == SweepState.number(file.notes(), SPARED) * Long.BYTES;
    }

    /** The order spares what was written later. */
    Instant time() {
        return isCommitted() ? Instant.ofEpochMilli(SweepState.number(file.notes(), COMMITTED)) : file.modifiedAt();
    }

    /** As {@link #time}, in the time of the cluster. Empty after a restore, because the new cluster has written all files anew. */
    Optional<Long> clusterMillis(Creations now) {
        long millis = isCommitted()
                ? SweepState.number(file.notes(), COMMITTED_IN_CLUSTER)
                : file.version().notBeforeMillis().orElse(0);
        return millis > 0 && note(BUCKET).equals(now.ofBucket) ? Optional.of(millis) : Optional.empty();
    }

    /** Whether a pass can get further than the last one, because the order is new, or the files that it has left are no longer young. */
    boolean isDue(Duration after, Instant now) {
        return isCommitted() && !isInert() && !(isNarrowed() && SweepState.isRecent(file.modifiedAt(), after, now));
    }
}

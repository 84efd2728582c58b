package io.keplerfs.sim.whole;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends numbered records to a few logs, through several nodes at once. A log must consist of whole records, in an order that agrees with
 * their calls. It has each acknowledged record once, and none whose call has failed. No keystream may encrypt two different texts.
 */
final class AppendWorkload implements Workload {
    private static final int MOST_RECORDS = 30;
    private static final int HEAD_BYTES = 16;

    private final Simulation run;
    private final World world;
    private final List<Log> logs = new ArrayList<>();
    private final List<Line> lines = new ArrayList<>();

    /** The longest text that was read under each keystream, by the first bytes of that. */
    private final Map<ByteBuffer, byte[]> textsByKeystream = new HashMap<>();

    private static final class Log {
        final String key;
        final UUID home;
        int records;

        /** Whether a call has run while its cluster joined another one, so that the log may have a rival. */
        boolean hasRivals;

        Log(String key, UUID home) {
            this.key = key;
            this.home = home;
        }
    }

    private static final class Line {
        final Log log;
        final byte[] bytes;
        final long calledNanos;
        long acknowledgedNanos = Long.MAX_VALUE;
        boolean hasFailed;

        Line(Log log, byte[] bytes, long calledNanos) {
            this.log = log;
            this.bytes = bytes;
            this.calledNanos = calledNanos;
        }
    }

    AppendWorkload(Simulation run) {
        this.run = run;
        this.world = run.world;
    }

    @Override
    public CompletableFuture<?> step() {
        checkUploads();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int left = world.random.nextInt(3, 13); left > 0; left--) {
            CompletableFuture<Boolean> due = new CompletableFuture<>();
            world.loop.after(world.upTo(60), () -> due.complete(true));
            calls.add(due.thenCompose(now -> call(world.someNode())));
        }
        return Futures.all(calls, call -> call);
    }

    private CompletableFuture<?> call(WholeNode node) {
        Optional<UUID> home = Simulation.clusterOf(node).filter(cluster -> !run.invariants.hasEnded(cluster));
        if (node.ownership() == null || home.isEmpty()) {
            return completedFuture(null);
        }
        Log log = logs.stream()
                .filter(open -> open.home.equals(home.get()) && open.records < MOST_RECORDS)
                .findFirst()
                .orElseGet(() -> new Log("log-%04d".formatted(logs.size()), home.get()));
        if (!logs.contains(log)) {
            logs.add(log);
        }
        return world.oneIn(5) ? read(node, log).handle((read, unavailable) -> true) : append(node, log);
    }

    /** Most records are short chunks. Some are staged, and some fill several chunks. */
    private CompletableFuture<?> append(WholeNode node, Log log) {
        int most = world.anyOf(List.of(WholeNode.INLINE, WholeNode.INLINE, WholeNode.INLINE, 400, 3 * WholeNode.CHUNK));
        byte[] bytes = new byte[world.random.nextInt(HEAD_BYTES, most)];
        world.random.nextBytes(bytes);
        ByteBuffer.wrap(bytes).putInt(lines.size());
        Line line = new Line(log, bytes, run.now());
        lines.add(line);
        log.records++;

        VersionId id = VersionId.notBefore(node.life().time().millis(), world.random.nextLong());
        PutOptions options = PutOptions.defaults().withTimeout(Duration.ofMillis(world.random.nextInt(300, 20_000)));
        if (world.oneIn(12)) {
            // A pipe without a writer fails at its first read.
            line.hasFailed = true;
            InputStream broken = new SequenceInputStream(new ByteArrayInputStream(bytes), new PipedInputStream());
            return send(node, log, broken, options).handle((never, failure) -> true);
        }
        return send(node, log, new ByteArrayInputStream(bytes), options.withVersion(id))
                .handle((file, failure) -> failure)
                .thenCompose(failure -> {
                    ended(line, failure, true);
                    WholeNode other = world.someNode();
                    boolean repeats = (failure == null ? world.oneIn(8) : !line.hasFailed)
                            && Simulation.clusterOf(other).equals(Optional.of(log.home))
                            && !run.invariants.hasEnded(log.home);
                    return !repeats
                            ? completedFuture(true)
                            : send(other, log, new ByteArrayInputStream(bytes), options.retryOf(id))
                                    .handle((file, again) -> ended(line, again, false));
                });
    }

    private CompletableFuture<FileInfo> send(WholeNode node, Log log, InputStream content, PutOptions options) {
        return world.call(
                node,
                cluster -> ((AsyncAppends) cluster.bucket(World.BUCKET))
                        .appendAsync(log.key, content, options, AsyncAppends.Guard.OPEN));
    }

    private boolean ended(Line line, @Nullable Throwable failure, boolean isFirst) {
        world.count("APPEND " + (failure == null ? "DONE" : failure.getClass().getSimpleName()));
        line.log.hasRivals |=
                run.invariants.hasEnded(line.log.home) || (run.plan.clusters.size() > 1 && !run.areApart());
        if (failure == null) {
            line.acknowledgedNanos = Math.min(line.acknowledgedNanos, run.now());
        } else if (!(failure instanceof IndeterminateException)) {
            line.hasFailed = isFirst;
            boolean isExplained = failure instanceof UnavailableException
                    || (failure instanceof KeplerException && (mayLack(line.log) || run.invariants.hasEvicted()));
            if (!isExplained) {
                world.violation("an undocumented outcome: " + failure + " of an append to " + line.log.key);
            }
        }
        return true;
    }

    /** Whether the log may have lost records through no fault of the product, or keeps them in a conflict. */
    private boolean mayLack(Log log) {
        return log.hasRivals || run.losses.isUnreadable(log.key) || run.losses.isBucketForgotten(World.BUCKET);
    }

    /** Reads one version as content and as stored bytes, and checks both. */
    private CompletableFuture<Boolean> read(WholeNode node, Log log) {
        long beganNanos = run.now();
        boolean counts = run.isOver() || run.plan.clusters.size() == 1 || run.areApart();
        return world.call(node, cluster -> {
            Bucket bucket = cluster.bucket(World.BUCKET);
            return bucket.snapshotAsync(log.key, GetOptions.defaults())
                    .thenCompose(file -> all(file).thenCompose(content -> {
                        checkRecords(log, content, counts ? beganNanos : 0);
                        return file.info().isEncrypted()
                                ? bucket.versions()
                                        .snapshotAsync(
                                                log.key,
                                                file.info().version(),
                                                GetOptions.defaults().withStoredBytes())
                                        .thenCompose(stored -> all(stored)
                                                .thenCombine(
                                                        stored.partsAsync(),
                                                        (bytes, parts) -> checkKeystreams(log, content, bytes, parts)))
                                        .exceptionally(replaced -> true)
                                : completedFuture(true);
                    }))
                    .exceptionallyCompose(Futures.recover(NotFoundException.class, absent -> {
                        checkRecords(log, new byte[0], counts ? beganNanos : 0);
                        return completedFuture(true);
                    }));
        });
    }

    private static CompletableFuture<byte[]> all(FileSnapshot file) {
        return file.readAsync(0, (int) file.info().sizeBytes());
    }

    private void checkRecords(Log log, byte[] content, long beganNanos) {
        Set<Line> found = new HashSet<>();
        long latestCall = 0;
        for (int at = 0; at < content.length; ) {
            int number = content.length - at < HEAD_BYTES
                    ? -1
                    : ByteBuffer.wrap(content).getInt(at);
            Line line = number >= 0 && number < lines.size() ? lines.get(number) : null;
            if (line == null
                    || line.log != log
                    || !startsWith(Arrays.copyOfRange(content, at, content.length), line.bytes)) {
                world.violation("wrong bytes: " + log.key + " has no record at byte " + at);
                return;
            } else if (line.hasFailed) {
                world.violation("a failed append is visible: record " + number + " of " + log.key);
            } else if (!mayLack(log) && (!found.add(line) || line.acknowledgedNanos < latestCall)) {
                world.violation("an append is doubled or out of order: record " + number + " of " + log.key);
            }
            latestCall = Math.max(latestCall, line.calledNanos);
            at += line.bytes.length;
        }
        lines.stream()
                .filter(line -> line.log == log
                        && line.acknowledgedNanos < beganNanos
                        && !found.contains(line)
                        && !mayLack(log))
                .findFirst()
                .ifPresent(
                        line -> world.violation("an append is lost: record " + lines.indexOf(line) + " of " + log.key));
    }

    private boolean checkKeystreams(Log log, byte[] content, byte[] stored, List<PartInfo> parts) {
        int start = 0;
        for (long size : parts.isEmpty()
                ? List.of((long) content.length)
                : parts.stream().map(PartInfo::sizeBytes).toList()) {
            byte[] keystream = new byte[HEAD_BYTES];
            for (int at = 0; at < Math.min(size, HEAD_BYTES); at++) {
                keystream[at] = (byte) (content[start + at] ^ stored[start + at]);
            }
            byte[] text = Arrays.copyOfRange(content, start, start + (int) size);
            byte[] before = size < HEAD_BYTES ? text : textsByKeystream.getOrDefault(ByteBuffer.wrap(keystream), text);
            if (!startsWith(before, text) && !startsWith(text, before)) {
                world.violation("a keystream is used twice: at byte " + start + " of " + log.key);
            }
            textsByKeystream.put(ByteBuffer.wrap(keystream), text.length > before.length ? text : before);
            start += (int) size;
        }
        return true;
    }

    private static boolean startsWith(byte[] all, byte[] first) {
        return all.length >= first.length && Arrays.equals(all, 0, first.length, first, 0, first.length);
    }

    /** The next append would hide such a release, because it then pins all chunks anew. */
    private void checkUploads() {
        if (run.plan.clusters.size() > 1 || run.losses.anyHarmSince(0) || run.invariants.hasEvicted()) {
            return;
        }
        Map<RegisterKey, RegisterRow> newest = new HashMap<>();
        run.owners().stream()
                .flatMap(node -> Losses.rowsOf(node).stream())
                .filter(row -> row.key().bucket().equals(World.BUCKET)
                        && row.key().key().startsWith("log-"))
                .forEach(row -> newest.merge(
                        row.key(), row, (one, other) -> one.accepted().compareTo(other.accepted()) >= 0 ? one : other));
        newest.values().stream()
                .filter(RegisterRow::live)
                .forEach(row -> Manifest.ifChunked(RegisterValue.decode(row.value()))
                        .filter(file -> run.owners().stream()
                                .anyMatch(node -> node.onDisk(
                                        tables -> tables.hasReference(file.upload(), Reference.State.DROPPED))))
                        .ifPresent(file -> world.violation(
                                "the upload of a file is released: " + row.key().key())));
    }

    @Override
    public void check() {
        checkUploads();
        for (Log log : logs) {
            if (!run.losses.isUnreadable(log.key)) {
                run.files.insist(
                        "a file is lost: " + log.key + " stays unavailable", () -> read(world.someNode(), log));
            }
            if (run.plan.cleansUp || run.losses.isUnreadable(log.key)) {
                run.files.erase(log.key);
            }
        }
    }
}

package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Waiting;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.files.RewrapCursor.Stage;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.context.Demand;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Wraps data keys anew on this node. A step holds no turn itself: each of its calls waits for one. Thread-safe.
 *
 * @param cluster whose futures complete at once
 */
record EmbeddedDataKeys(NodeContext node, EmbeddedCluster cluster, AsyncCalls calls)
        implements DataKeys, Waiting.Direct<DataKeys> {
    /** The versions whose notes change at the same time. */
    private static final int AT_ONCE = 16;

    @Override
    public DataKeys direct() {
        return new EmbeddedDataKeys(node, cluster, calls.direct());
    }

    @Override
    public CompletableFuture<Step> rewrapStepAsync(Optional<String> cursor) {
        return calls.read(Demand.EXEMPT, () -> {
            if (cursor.isEmpty()) {
                return load().thenCompose(this::begin);
            }
            RewrapCursor at = RewrapCursor.parse(cursor.get());
            return requireKeys(at.keys())
                    .thenCompose(same -> step(at).exceptionallyCompose(
                                    Futures.recover(NotFoundException.class, deleted -> afterBucket(at, Counts.NONE))));
        });
    }

    /** The members are asked first, because one that changes its key later may have written behind the pass. */
    private CompletableFuture<Step> begin(String keys) {
        return cluster.services()
                .keyComparison
                .differences()
                .thenCompose(members ->
                        afterBucket(keys, ListOptions.prefix(""), new Counts(0, 0, members.size(), 0, members)));
    }

    /** Completes with the fingerprint. */
    private CompletableFuture<String> load() {
        return node.wrappingKeys()
                .loadOn(node.workers().blocking())
                .thenApply(loaded -> node.wrappingKeys().fingerprint());
    }

    private CompletableFuture<String> requireKeys(String wanted) {
        return (node.wrappingKeys().fingerprint().equals(wanted) ? completedFuture(wanted) : load())
                .thenCompose(
                        own -> own.equals(wanted)
                                ? completedFuture(own)
                                : failedFuture(
                                        new PreconditionFailedException(
                                                "this node has other encryption keys than those with which the run began. Give every node the same keys, and run it again")));
    }

    private CompletableFuture<Step> step(RewrapCursor at) {
        Bucket bucket = cluster.bucket(at.bucket());
        return switch (at.stage()) {
            case UPLOADS ->
                bucket.partUploads()
                        .listPageAsync(at.page())
                        .thenApply(page -> goOn(
                                page.uploads().stream()
                                        .map(upload -> count(
                                                upload.notes(),
                                                "the open upload of " + at.bucket() + "/" + upload.key())),
                                at.then(page.next(), Stage.CONFLICTS)));
            case CONFLICTS ->
                bucket.conflicts()
                        .listPageAsync(at.page())
                        .thenApply(page -> goOn(
                                page.conflicts().stream()
                                        .map(Conflict::loser)
                                        .map(loser -> count(loser.notes(), "the conflict of " + name(loser))),
                                at.then(page.next(), Stage.VERSIONS)));
            case VERSIONS -> versions(at, (EmbeddedVersions) bucket.versions());
        };
    }

    private static Step goOn(Stream<Counts> found, RewrapCursor next) {
        return new Step(found.reduce(Counts.NONE, Counts::plus), Optional.of(next.toString()));
    }

    private CompletableFuture<Step> versions(RewrapCursor at, EmbeddedVersions versions) {
        return versions.listPageAsync(at.page(), Optional.of(at.version()).filter(id -> !id.equals(VersionId.NONE)))
                .thenCompose(page -> rewrapAll(versions, page.versions())
                        .thenCompose(counts -> page.next()
                                .map(key -> new RewrapCursor(
                                        at.keys(),
                                        at.bucket(),
                                        at.stage(),
                                        page.nextVersion().orElse(VersionId.NONE),
                                        key))
                                .map(next -> completedFuture(goOn(Stream.of(counts), next)))
                                .orElseGet(() -> afterBucket(at, counts))));
    }

    private CompletableFuture<Counts> rewrapAll(EmbeddedVersions versions, List<FileVersion> page) {
        List<FileInfo> encrypted = page.stream()
                .map(FileVersion::file)
                .filter(FileInfo::isEncrypted)
                .toList();
        AtomicReference<Counts> sum = new AtomicReference<>(Counts.NONE);
        return node.loop()
                .forEach(
                        Lists.partition(encrypted, AT_ONCE),
                        some -> Futures.all(
                                some,
                                file -> rewrap(versions, file)
                                        .thenApply(one -> sum.accumulateAndGet(one, Counts::plus))))
                .thenApply(done -> Objects.requireNonNull(sum.get()));
    }

    private CompletableFuture<Counts> rewrap(EmbeddedVersions versions, FileInfo file) {
        Counts found = count(file.notes(), "version " + file.version() + " of " + name(file));
        return found.left() == 0
                ? completedFuture(found)
                : WrappedKey.in(file.notes())
                        .flatMap(node.wrappingKeys()::unwrap)
                        .map(key -> versions.rewrap(file, node.wrappingKeys().renewed(key))
                                .thenApply(done -> new Counts(0, 1, 0, 0, List.of()))
                                .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, found)))
                        .orElseGet(() -> completedFuture(found));
    }

    private Counts count(Notes notes, String what) {
        Optional<WrappedKey> wrapped = WrappedKey.in(notes).filter(key -> !key.isOfCustomer());
        if (wrapped.isEmpty()) {
            return Counts.NONE;
        }
        return node.wrappingKeys()
                .unwrap(wrapped.get())
                .map(key -> node.wrappingKeys().renewed(key).wrapping().equals(key.wrapping())
                        ? new Counts(1, 0, 0, 0, List.of())
                        : new Counts(0, 0, 1, 0, List.of(what + " has an old key")))
                .orElseGet(() -> new Counts(
                        0,
                        0,
                        0,
                        1,
                        List.of(what + " needs a key '" + wrapped.get().name() + "' that the node lacks")));
    }

    private static String name(FileInfo file) {
        return file.bucket() + "/" + file.key();
    }

    private CompletableFuture<Step> afterBucket(RewrapCursor at, Counts counts) {
        return afterBucket(at.keys(), ListOptions.prefix("").withAfter(at.bucket()), counts);
    }

    /** A page is empty if it has only the cluster's own bucket. */
    private CompletableFuture<Step> afterBucket(String keys, ListOptions from, Counts counts) {
        return cluster.bucketPageAsync(from.withPageSize(1))
                .thenCompose(page -> page.buckets().isEmpty() && page.next().isPresent()
                        ? afterBucket(keys, from.withAfter(page.next().get()), counts)
                        : completedFuture(new Step(
                                counts,
                                page.buckets().stream()
                                        .findFirst()
                                        .map(next -> RewrapCursor.startOf(keys, next.name(), Stage.UPLOADS)
                                                .toString()))));
    }
}

package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.commit.HistoryEdit;
import io.keplerfs.files.commit.HistoryPaging;
import io.keplerfs.files.commit.HistoryWriter;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Adds the versions of one pending write to a key that keeps versions. They come from a former cluster, or from a fast write that was
 * taken before versioning began. Nothing is replaced, and a version becomes a conflict only in a {@link RemovalDoubt}.
 *
 * <p>The newest of them becomes the current version if it wins against that one, by the rules for a file without versions. Each side keeps its own order. A few
 * versions are added in each commit, and those that the key has already are left out. So several nodes can merge the same history, and
 * a merge that has failed can begin again. It runs once, and each step waits for the one before.
 *
 * <p>A page of which no node has a good copy delays the merge, but does not stop it. The merged history lists that page, so its versions
 * are reported as missing until an operator gives them up.
 */
final class HistoryMerge {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RegisterReader reader;
    private final HistoryWriter writer;
    private final FastWriteReupload reupload;
    private final RemovalDoubt doubt;
    private final RegisterKey key;
    private final RegisterValue written;

    /** The last version or lost page that was merged. The next one goes behind it. */
    private Optional<VersionId> last = Optional.empty();

    HistoryMerge(RegisterReader reader, HistoryWriter writer, FastWriteReupload reupload, RemovalDoubt doubt) {
        this.reader = reader;
        this.writer = writer;
        this.reupload = reupload;
        this.doubt = doubt;
        this.key = doubt.key();
        this.written = doubt.written();
    }

    CompletableFuture<?> run() {
        boolean isFormer = doubt.mergedMillis().isPresent();
        return reader.read(key).thenApply(ReadResult::value).thenCompose(current -> {
            if (isFormer ? hasHistory(current) : knows(current, written.id())) {
                return completedFuture(null);
            }
            return writer.loop
                    .forEach(arriving(current, isFormer), this::merge)
                    .thenCompose(merged -> recordAsDelivered(written.id()))
                    .thenCompose(done -> !isFormer || hasHistory(done.value())
                            ? completedFuture(done)
                            : recordAsDelivered(receipt()));
        });
    }

    /**
     * Whether the history of a former cluster was merged. Its last write does not prove that: any write that was under way when the
     * clusters met, or was repeated, can be in both, and has not brought the older versions.
     */
    private boolean hasHistory(RegisterValue current) {
        return knows(current, receipt())
                || (knows(current, written.id())
                        && written.ancestors().stream().allMatch(earlier -> knows(current, earlier.id())));
    }

    /** The id under which a merge is recorded if the register has the write already, or has no room for its ancestors. */
    private VersionId receipt() {
        UUID id = written.id().uuid();
        return new VersionId(new UUID(id.getMostSignificantBits(), ~id.getLeastSignificantBits()));
    }

    private static boolean knows(RegisterValue current, VersionId write) {
        return current.id().equals(write) || current.descendsFrom(write);
    }

    /** The versions with the pages between them. A delete becomes a marker, unless its cluster did not know the file. */
    private List<List<? extends History.Item>> arriving(RegisterValue current, boolean isFormer) {
        if (!written.absent()) {
            return inRuns(History.of(written).items());
        } else if (current.absent() || (isFormer && !written.descendsFrom(current.id()))) {
            return List.of();
        }
        return List.of(List.of(new StoredVersion(
                written.id(),
                true,
                Manifest.marker(written.id(), Manifest.writtenOf(written)).withToken(Manifest.tokenOf(written)))));
    }

    /** Each page alone, and the versions between them in runs that fit into one commit. */
    private static List<List<? extends History.Item>> inRuns(List<? extends History.Item> items) {
        List<List<? extends History.Item>> runs = new ArrayList<>();
        int from = 0;
        long bytes = 0;
        for (int at = 0; at < items.size(); at++) {
            int size =
                    items.get(at) instanceof StoredVersion version ? HistoryFormat.sizeOf(version) : Integer.MAX_VALUE;
            if (at > from && bytes + size > HistoryPaging.MOST_PAGE_BYTES) {
                runs.add(items.subList(from, at));
                from = at;
                bytes = 0;
            }
            bytes += size;
        }
        runs.add(items.subList(from, items.size()));
        return runs;
    }

    private CompletableFuture<Void> merge(List<? extends History.Item> run) {
        if (run.get(0) instanceof HistoryPage page) {
            return writer.reader
                    .read(key, page)
                    .thenApply(HistoryMerge::inRuns)
                    .exceptionallyCompose(ifPageStaysLost(() -> addLost(page).thenApply(added -> List.of())))
                    .thenCompose(runs -> writer.loop.forEach(runs, this::merge));
        }
        List<StoredVersion> versions =
                run.stream().map(StoredVersion.class::cast).toList();
        return reader.read(key)
                .thenApply(ReadResult::value)
                .thenCompose(found -> {
                    Addition addition = new Addition(History.of(found), last, versions, new LinkedHashMap<>(), doubt);
                    return writer.loop
                            .forEach(versions, version -> prepare(addition, version, found))
                            .thenCompose(
                                    prepared -> addition.lacking.isEmpty() ? completedFuture(null) : commit(addition));
                })
                .thenRun(() ->
                        last = Optional.of(versions.get(versions.size() - 1).id()));
    }

    private <T> Function<Throwable, CompletableFuture<T>> ifPageStaysLost(Supplier<CompletableFuture<T>> instead) {
        return Futures.recover(
                CorruptFileException.class,
                lost -> reupload.staysLost(written.id()) ? instead.get() : failedFuture(lost));
    }

    /** Adds the page unread, under a new upload. */
    private CompletableFuture<Void> addLost(HistoryPage old) {
        return reupload.pinAnew(key, old.manifest()).thenCompose(pinned -> {
            LostPage edit = new LostPage(
                    new HistoryPage(pinned.upload(), old.chunk(), old.ids(), old.uploads(), old.hasUnversioned()),
                    last);
            Terms terms = Terms.quorum(reupload.ballots(pinned), TIMEOUT);
            return writer.committer
                    .newId()
                    .thenCompose(write -> writer.commitInTurn(key, write, edit, terms))
                    .thenAccept(done -> edit.findIn(History.of(done.value())).ifPresent(page -> {
                        reupload.confirm(page.manifest());
                        last = Optional.of(page.id());
                    }));
        });
    }

    /** A version that only a lost page may have counts as lacking. */
    private CompletableFuture<Boolean> has(History history, VersionId version) {
        return writer.reader
                .findAmongKept(key, history, version)
                .thenApply(Optional::isPresent)
                .exceptionallyCompose(ifPageStaysLost(() -> isInReadablePage(history, version)));
    }

    private CompletableFuture<Boolean> isInReadablePage(History history, VersionId version) {
        AtomicBoolean isFound = new AtomicBoolean();
        return writer.loop
                .forEach(
                        history.pages().filter(page -> page.mayHave(version)).toList(),
                        page -> writer.reader
                                .read(key, page)
                                .exceptionallyCompose(Futures.fallback(CorruptFileException.class, List.of()))
                                .thenAccept(paged -> {
                                    if (paged.stream().anyMatch(one -> one.isNamed(version))) {
                                        isFound.set(true);
                                    }
                                }))
                .thenApply(searched -> isFound.get());
    }

    /** Pins the chunks anew, because owners in this cluster may have taken the old upload for dead. */
    private CompletableFuture<Void> prepare(Addition addition, StoredVersion version, RegisterValue found) {
        return has(addition.searched, version.id()).thenCompose(isThere -> {
            if (isThere) {
                return completedFuture(null);
            }
            Manifest manifest = version.manifest().takenOver();
            return (manifest.hasChunks() ? reupload.pinAnew(key, manifest) : completedFuture(manifest))
                    .thenCompose(pinned -> {
                        if (doubt.concerns(version, found)) {
                            return doubt.keepAsConflict(new StoredVersion(version.id(), false, pinned), found);
                        }
                        addition.lacking.put(version.id(), pinned);
                        return completedFuture(null);
                    });
        });
    }

    private CompletableFuture<Void> commit(Addition addition) {
        BallotWindow inTime =
                addition.lacking.values().stream().map(reupload::ballots).reduce(BallotWindow.ANY, BallotWindow::and);
        Terms terms = Terms.quorum(inTime, TIMEOUT);
        return writer.committer
                .newId()
                .thenCompose(write -> writer.commitInTurn(key, write, addition, terms))
                .thenCompose(done -> {
                    History.of(done.value())
                            .versions()
                            .filter(version -> addition.lacking.containsKey(version.id()))
                            .forEach(version -> reupload.confirm(version.manifest()));
                    return writer.trim(key, done.value(), TIMEOUT);
                });
    }

    /**
     * Changes no version. The register remembers the write and its ancestors, so that an owner that hands over the same history
     * or an older one brings back no version that was removed.
     */
    private CompletableFuture<ChangeResult.Done> recordAsDelivered(VersionId write) {
        ChangeFunction record = new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return sameVersions(current, write);
            }

            /** The write has lost against a version before the key had a history. */
            @Override
            public Decision refusedBefore(byte[] outcome) {
                return new Keep();
            }

            @Override
            public Ledger missedRequests() {
                return doubt.mergedMillis().isPresent()
                        ? DeliveryChange.requestsOf(
                                doubt.written(), doubt.mergedMillis().getAsLong())
                        : Ledger.EMPTY;
            }
        };
        return writer.committer.repeat(key, write, record, TIMEOUT);
    }

    private ChangeFunction.Decision sameVersions(RegisterValue current, VersionId write) {
        OptionalLong token = WriteCondition.highest(Manifest.tokenOf(current), Manifest.tokenOf(written));
        byte[] payload = current.absent()
                ? Manifest.tombstone(token, WriteTime.now(writer.loop))
                : HistoryFormat.toBytes(History.of(current), write, HistoryFormat.intactSince(current));
        return new ChangeFunction.Write(payload, current.absent(), token.orElse(0), written.ancestors());
    }

    /** The place behind this version or page. It is the end if the register itself does not list the item. */
    private static int placeBehind(VersionId item, History history) {
        return history.find(item)
                .map(History.Item.class::cast)
                .or(() -> history.findPage(item))
                .map(found -> history.items().indexOf(found) + 1)
                .orElse(history.items().size());
    }

    /**
     * Adds a page that cannot be read, unless another node or an earlier attempt has done so.
     *
     * @param newer the item before the page
     */
    private record LostPage(HistoryPage page, Optional<VersionId> newer) implements HistoryEdit {
        Optional<HistoryPage> findIn(History history) {
            return history.pages()
                    .filter(other -> other.chunk().equals(page.chunk()))
                    .findFirst();
        }

        @Override
        public History apply(RegisterValue current, History history) {
            // An empty history means that somebody has removed all versions meanwhile.
            if (history.items().isEmpty() || findIn(history).isPresent()) {
                return history;
            }
            int at = newer.map(item -> placeBehind(item, history))
                    .orElse(history.items().size());
            return history.replace(at, at, List.of(page));
        }
    }

    /**
     * Adds the versions of one run.
     *
     * @param searched the history in whose pages they were looked for
     * @param newer the version before the run
     * @param lacking the manifests of those that were not found
     */
    private record Addition(
            History searched,
            Optional<VersionId> newer,
            List<StoredVersion> run,
            Map<VersionId, Manifest> lacking,
            RemovalDoubt doubt)
            implements HistoryEdit {

        @Override
        public History apply(RegisterValue current, History history) throws KeplerException {
            if (history.pages()
                    .anyMatch(page -> searched.findPage(page.id()).isEmpty()
                            && lacking.keySet().stream().anyMatch(page::mayHave))) {
                throw new UnavailableException("another node may have merged these versions meanwhile");
            }
            History merged = history;
            Optional<VersionId> before = newer;
            for (StoredVersion version : run) {
                Manifest manifest = lacking.get(version.id());
                if (manifest != null && history.find(version.id()).isEmpty()) {
                    if (doubt.concerns(version, current)) {
                        throw new UnavailableException("these versions may have been merged and removed meanwhile");
                    }
                    int at = placeOf(version, before, merged, current);
                    boolean versioned = version.versioned() || history.hasUnversioned();
                    merged = merged.replace(at, at, List.of(new StoredVersion(version.id(), versioned, manifest)));
                }
                before = Optional.of(version.id());
            }
            return merged;
        }

        private int placeOf(StoredVersion version, Optional<VersionId> before, History history, RegisterValue current) {
            int end = history.items().size();
            if (before.isPresent()) {
                return placeBehind(before.get(), history);
            }
            return history.newest().filter(own -> wins(own, version, current)).isPresent() ? end : 0;
        }

        /** In a merge, the higher fencing token wins, and a delete from before it does not count for a file of the other cluster. */
        private boolean wins(StoredVersion own, StoredVersion arriving, RegisterValue current) {
            WriteTime time = own.manifest().written();
            boolean isLater = time.compareWith(arriving.manifest().written()) > 0;
            if (doubt.mergedMillis().isEmpty()) {
                return isLater;
            }
            int byToken = Long.compare(
                    own.manifest().fencingToken().orElse(0),
                    arriving.manifest().fencingToken().orElse(0));
            if (byToken != 0) {
                return byToken > 0;
            } else if (own.isMarker() == arriving.isMarker()
                    || (time.isOfMerge()
                            && current.writtenMillis() >= doubt.mergedMillis().getAsLong())
                    || doubt.written().descendsFrom(own.id())) {
                return isLater;
            }
            return arriving.isMarker()
                    || (isLater && time.clusterMillis() >= doubt.mergedMillis().getAsLong());
        }
    }
}

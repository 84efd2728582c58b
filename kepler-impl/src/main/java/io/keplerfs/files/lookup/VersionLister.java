package io.keplerfs.files.lookup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.VersionPage;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.expiry.TimedVersions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.ListResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Ordinals;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds one page of a listing of versions. It runs once, and each step waits for the one before. */
public final class VersionLister {
    private static final Duration TIMEOUT = PutOptions.DEFAULT_TIMEOUT;

    /** The most registers that are read at a time. */
    private static final int READ_TOGETHER = 128;

    /** The most bytes that are expected of these registers. A listing does not tell their sizes, so the largest one so far counts. */
    private static final int BYTES_TOGETHER = 2 << 20;

    /** What is expected of a register before any was read. */
    private static final int USUAL_BYTES = 64 << 10;

    /** Stands for a time of the cluster, as in a write that was taken over from another one. */
    private static final long UNKNOWN = 0;

    private final CurrentVersionReader current;
    private final Loop loop;
    private final RegisterReader reader;
    private final String bucket;
    private final BucketRecord record;
    private final ListOptions options;
    private final Fold fold;

    /** Tells by its key which version the page leaves out. */
    private final BiPredicate<String, StoredVersion> isLeftOut;

    private final List<FileVersion> versions = new ArrayList<>();

    /** The files of {@link #versions}, and of the first version for which the page had no room. */
    private final List<FileInfo> offered = new ArrayList<>();

    /** Those of {@link #offered}. */
    private final List<Long> ordinals = new ArrayList<>();

    private final List<String> prefixes = new ArrayList<>();
    /** Null unless the caller wants the times. */
    private @Nullable Map<FileInfo, Long> writtenMillis;

    private Optional<String> last = Optional.empty();
    private Optional<VersionId> lastVersion = Optional.empty();
    private final AtomicInteger largestRegister = new AtomicInteger();
    private int weight;
    private int leftOut;
    private boolean overflowed;

    /** Lists what an application sees, which is all but the leases of file systems. */
    public VersionLister(
            Loop loop,
            RegisterReader reader,
            CurrentVersionReader current,
            String bucket,
            BucketRecord record,
            ListOptions options) {
        this(
                loop,
                reader,
                current,
                bucket,
                record,
                options,
                (key, version) -> OwnKeys.isLease(key, version) && OwnKeys.hidesLeases(options.prefix()));
    }

    public VersionLister(
            Loop loop,
            RegisterReader reader,
            CurrentVersionReader current,
            String bucket,
            BucketRecord record,
            ListOptions options,
            BiPredicate<String, StoredVersion> isLeftOut) {
        this.isLeftOut = isLeftOut;
        this.loop = loop;
        this.reader = reader;
        this.current = current;
        this.bucket = bucket;
        this.record = record;
        this.options = options;
        this.fold = new Fold(options.prefix(), options.delimiter().orElse(""));
    }

    /** As {@link #run}, for expiry. */
    public CompletableFuture<TimedVersions> runTimed(Optional<VersionId> afterVersion) {
        Map<FileInfo, Long> times = new HashMap<>();
        writtenMillis = times;
        return run(afterVersion).thenApply(page -> new TimedVersions(page, times));
    }

    public CompletableFuture<VersionPage> run(Optional<VersionId> afterVersion) {
        String after = options.after().orElse("");
        boolean withinKey = afterVersion.isPresent()
                && !after.isEmpty()
                && after.startsWith(fold.prefix())
                && fold.of(after).isEmpty();
        CompletableFuture<Void> rest = withinKey ? addOlder(after, afterVersion.orElseThrow()) : completedFuture(null);
        return rest.thenCompose(added -> addKeys(after.startsWith(fold.prefix()) ? fold.beyond(after) : after))
                .thenApply(full -> page());
    }

    private VersionPage page() {
        if (!overflowed) {
            return new VersionPage(versions, prefixes, Optional.empty(), Optional.empty());
        } else if (lastVersion.isEmpty()) {
            return new VersionPage(versions, prefixes, last, lastVersion);
        }
        int end = versions.size();
        long ordinal = ordinals.get(end - 1);
        boolean isShared = end < offered.size()
                && ordinals.get(end) == ordinal
                && offered.get(end).key().equals(last.orElseThrow());
        if (ordinal != Ordinals.NONE && !isShared) {
            return new VersionPage(versions, prefixes, last, Optional.of(Ordinals.cursorBehind(ordinal)));
        }
        end = PageEnds.before(end, offered);
        return new VersionPage(
                versions.subList(0, end),
                prefixes,
                last,
                Optional.of(offered.get(end - 1).version()));
    }

    private CompletableFuture<Void> addBelow(String key, long ordinal) {
        RegisterKey register = record.registerOf(bucket, key);
        // Another node has made the cursor, and may have learned first that the level has risen.
        return read(register)
                .thenApply(Ordinals::number)
                .thenCompose(history -> addHistory(
                        register,
                        history,
                        UNKNOWN,
                        page -> page.lowestOrdinal() < ordinal,
                        version -> version.ordinal() < ordinal));
    }

    /** Adds the versions behind a cursor or a version. If that version is gone, those from the first lower id on. No earlier page is read. */
    private CompletableFuture<Void> addOlder(String key, VersionId name) {
        OptionalLong ordinal = Ordinals.inCursor(name);
        if (ordinal.isPresent()) {
            return addBelow(key, ordinal.getAsLong());
        }
        RegisterKey register = record.registerOf(bucket, key);
        return read(register)
                .thenCompose(history -> current.history()
                        .find(register, history, name)
                        .thenCompose(found -> {
                            if (found.isEmpty() && name.equals(VersionId.NONE)) {
                                return addHistory(register, history, UNKNOWN, page -> true, version -> true);
                            }
                            AtomicBoolean begun = new AtomicBoolean();
                            Predicate<VersionId> begins = id ->
                                    begun.get() || id.compareTo(name) < 0 || PageEnds.isOfSameMillisecond(id, name);
                            return found.isPresent()
                                    ? addHistory(
                                            register,
                                            history,
                                            UNKNOWN,
                                            page -> begun.get() || page.mayHave(name),
                                            version -> begun.getAndSet(begun.get() || version.isNamed(name)))
                                    : addHistory(
                                            register,
                                            history,
                                            UNKNOWN,
                                            page -> begins.test(page.ids().lowest()),
                                            version -> {
                                                begun.set(begins.test(version.id()));
                                                return begun.get();
                                            });
                        }));
    }

    private CompletableFuture<Void> addKeys(String after) {
        if (overflowed) {
            return completedFuture(null);
        }
        // A small page must not pass a long row of leases one by one.
        int limit =
                Math.max(options.pageSize() + 1 - versions.size() - prefixes.size(), Math.min(leftOut, Lister.BATCH));
        return reader.list(record.space(bucket), record.shards(), fold, after, limit, false, TIMEOUT)
                .thenCompose(found -> addEntries(found.entries()).thenApply(added -> found.next()))
                .thenCompose(Futures.ifPresent(key -> addKeys(fold.beyond(key))));
    }

    private CompletableFuture<Void> addEntries(List<ListResult.Entry> entries) {
        if (overflowed || entries.isEmpty()) {
            return completedFuture(null);
        }
        int count = countTogether(entries);
        List<Supplier<CompletableFuture<?>>> steps =
                entries.subList(0, count).stream().map(this::prepare).toList();
        return loop.forEach(steps, Supplier::get)
                .thenComposeAsync(added -> addEntries(entries.subList(count, entries.size())), loop::execute);
    }

    /** Small files lie in their register, so a key whose newest version is large for one is expected to have two of them. */
    private int countTogether(List<ListResult.Entry> entries) {
        int largest = largestRegister.get() == 0 ? USUAL_BYTES : largestRegister.get();
        long bytes = 0;
        int count = 0;
        while (count < Math.min(READ_TOGETHER, entries.size()) && bytes < BYTES_TOGETHER) {
            ListResult.Entry entry = entries.get(count++);
            if (fold.of(entry.key()).isEmpty()) {
                long newest =
                        HistoryFormat.listed(entry.value()).newest().manifest().sizeBytes();
                bytes += Math.max(largest, newest <= USUAL_BYTES ? 2 * newest : 0);
            }
        }
        return count;
    }

    /** Begins to read what the entry needs, and returns the step that adds it. */
    private Supplier<CompletableFuture<?>> prepare(ListResult.Entry entry) {
        Optional<String> folder = fold.of(entry.key());
        if (folder.isPresent()) {
            return () -> (ReservedKeys.hasLeaseName(entry.key()) && !overflowed
                            ? hasVersions(folder.get())
                            : completedFuture(true))
                    .thenApply(
                            isShown -> isShown && takes(folder.get(), Optional.empty()) && prefixes.add(folder.get()));
        }
        RegisterKey register = record.registerOf(bucket, entry.key());
        HistoryFormat.Listed listed = HistoryFormat.listed(entry.value());
        CompletableFuture<History> history = listed.hasOlder()
                ? readListed(register, entry.value())
                : completedFuture(new History(List.of(listed.newest())));
        long arrivedMillis =
                writtenMillis != null && listed.newest().manifest().written().fast()
                        ? HistoryFormat.newestSinceMillis(entry.value())
                        : UNKNOWN;
        return () ->
                history.thenCompose(found -> addHistory(register, found, arrivedMillis, page -> true, version -> true));
    }

    private CompletableFuture<Boolean> hasVersions(String folder) {
        return new VersionLister(
                        loop,
                        reader,
                        current,
                        bucket,
                        record,
                        ListOptions.prefix(folder).withPageSize(1),
                        isLeftOut)
                .run(Optional.empty())
                .thenApply(page -> !page.versions().isEmpty());
    }

    /** An owner mostly has the very value that the listing has found. Then no other node is asked. */
    private CompletableFuture<History> readListed(RegisterKey register, RegisterValue listed) {
        return current.local(register)
                .exceptionally(unreadable -> RegisterValue.NONE)
                .thenCompose(own -> own.id().equals(listed.id()) && own.time() == listed.time()
                        ? completedFuture(own)
                        : current.newest(register, TIMEOUT))
                .thenApply(value -> {
                    largestRegister.accumulateAndGet(value.payload().length, Math::max);
                    return History.of(value);
                });
    }

    private CompletableFuture<History> read(RegisterKey register) {
        return current.newest(register, TIMEOUT).thenApply(History::of);
    }

    /**
     * @param arrivedMillis when the newest version reached its register, if it was a fast write. The time of such a write can come from
     *     its id, or from another cluster
     */
    private CompletableFuture<Void> addHistory(
            RegisterKey key,
            History stored,
            long arrivedMillis,
            Predicate<HistoryPage> needed,
            Predicate<StoredVersion> wanted) {
        History history = current.views().level().has(FormatLevel.SEVEN) ? Ordinals.number(stored) : stored;
        return loop.forEach(history.items(), item -> {
            CompletableFuture<List<StoredVersion>> some = item instanceof StoredVersion version
                    ? completedFuture(List.of(version))
                    : overflowed || !needed.test((HistoryPage) item)
                            ? completedFuture(List.of())
                            : current.history().read(key, (HistoryPage) item);
            return some.thenAccept(found -> found.stream().filter(wanted).forEachOrdered(version -> {
                if (isLeftOut.test(key.key(), version)) {
                    leftOut++;
                    return;
                }
                boolean isNewest = version == history.items().get(0);
                WriteTime time = version.manifest().written();
                long written = time.isOfMerge() ? current.views().mergedMillis() : time.clusterMillis();
                add(
                        version.describe(key, isNewest),
                        version.ordinal(),
                        isNewest ? Math.max(written, arrivedMillis) : written);
            }));
        });
    }

    private void add(FileVersion version, long ordinal, long clusterMillis) {
        if (!overflowed) {
            offered.add(version.file());
            ordinals.add(ordinal);
        }
        if (takes(version.file().key(), Optional.of(version.file().version()))) {
            versions.add(version);
            if (writtenMillis != null && clusterMillis != UNKNOWN) {
                writtenMillis.put(version.file(), clusterMillis);
            }
            weight += ListingPageBuilder.weight(version.file());
        }
    }

    /** Whether the page has room for one more entry, which then is its last. */
    private boolean takes(String name, Optional<VersionId> version) {
        overflowed |=
                versions.size() + prefixes.size() == options.pageSize() || weight >= ListingPageBuilder.FULL_WEIGHT;
        if (!overflowed) {
            last = Optional.of(name);
            lastVersion = version;
        }
        return !overflowed;
    }
}

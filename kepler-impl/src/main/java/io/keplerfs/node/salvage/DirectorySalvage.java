package io.keplerfs.node.salvage;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.backend.disk.OfflineDirectory.ValueId;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.cluster.register.value.Summary;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.files.lookup.SalvagedVersionReader;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Transport;
import io.keplerfs.text.FileKinds;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the newest version of each file in the directories of several stopped nodes, and restores them to a cluster.
 *
 * <p>The newest version is the readable copy of the register with the highest ballot. A damaged copy is noted, and the rest is
 * still read.
 */
final class DirectorySalvage implements Salvage {
    private static final Comparator<RegisterKey> ORDER =
            Comparator.comparing(RegisterKey::bucket).thenComparing(RegisterKey::key);

    private static final Logger log = LoggerFactory.getLogger(DirectorySalvage.class);

    private final List<OfflineDirectory> sources = new ArrayList<>();
    /** Copies of all registers. Files stay here only until they are sorted into {@link #files}. */
    private final Map<RegisterKey, RegisterCopies> newest = new HashMap<>();
    /** Files with a version or a marker. */
    private final TreeMap<RegisterKey, RegisterCopies> files = new TreeMap<>(ORDER);

    private final TreeMap<String, BucketSettings> buckets = new TreeMap<>();

    /** Buckets that only their files tell of. */
    private final Set<String> withoutRecord = new HashSet<>();

    /** Buckets in which a file has versions. Their records say so too, unless those are lost. */
    private final Set<String> withVersions = new HashSet<>();

    private final Set<String> unreadable = new LinkedHashSet<>();
    private final List<Source> read = new ArrayList<>();
    private long bytes;
    private long deleted;
    private long conflicts;
    private long overtaken;

    /** Whether it restores what the sources have set aside, in place of what they serve. */
    private final boolean readsSetAside;

    private final SetAsideCopies aside = new SetAsideCopies();

    private DirectorySalvage(boolean readsSetAside) {
        this.readsSetAside = readsSetAside;
    }

    static DirectorySalvage open(List<Path> paths, long nowMillis) throws IOException {
        return open(new DirectorySalvage(false), paths, nowMillis);
    }

    static DirectorySalvage openSetAside(List<Path> paths, long nowMillis) throws IOException {
        return open(new DirectorySalvage(true), paths, nowMillis);
    }

    private static DirectorySalvage open(DirectorySalvage salvage, List<Path> paths, long nowMillis)
            throws IOException {
        if (paths.isEmpty()) {
            throw new IOException("there is no source. Name the data directories of all nodes, and backups");
        }
        boolean opened = false;
        try {
            boolean hasBackup = paths.stream().anyMatch(FileKinds::isFile);
            for (Path path : paths) {
                salvage.sources.add(
                        hasBackup
                                ? OfflineDirectory.openBesideBackup(path, nowMillis)
                                : OfflineDirectory.open(path, nowMillis));
            }
            salvage.readAll();
            opened = true;
            return salvage;
        } finally {
            if (!opened) {
                salvage.close();
            }
        }
    }

    private void readAll() throws IOException {
        Map<ValueId, RegisterCopies> fastWrites = new HashMap<>();
        Map<OfflineDirectory, Integer> registers = new HashMap<>();
        SourceAges ages = new SourceAges();
        for (OfflineDirectory source : sources) {
            LongAccumulator latest = new LongAccumulator(Math::max, 0);
            source.contents().forEach((id, places) -> {
                boolean isRegister = id.fastWrite() == null;
                RegisterCopies copies =
                        isRegister ? copies(newest, id.key(), id.key()) : copies(fastWrites, id, id.key());
                copies.add(source, places, place -> source.value(id, place));
                registers.merge(source, isRegister ? 1 : 0, Integer::sum);
                latest.accumulate(places.get(0).ballot().time());
            });
            ages.add(source, latest.get());
        }
        if (readsSetAside) {
            fastWrites.clear();
            chooseSetAside(registers);
        } else {
            List<OfflineDirectory> outdated = ages.outdated(SourceCoverage.newestView(newest));
            dropFilesOnlyOf(outdated, List.of(newest.values(), fastWrites.values()));
            noteMissingNodes(outdated);
            sources.forEach(DirectorySalvage::noteSetAside);
        }
        SalvagedSpaces spaces = new SalvagedSpaces(newest);
        spaces.keepPresent(newest);
        fastWrites.values().stream().filter(spaces::isForPresentBucket).forEach(this::deliver);
        newest.entrySet().removeIf(found -> !sort(found.getKey(), found.getValue()));
        dropFollowers();
        dropFilesOfDeletedBuckets();
        newest.clear();
        noteGaps();
        for (OfflineDirectory source : sources) {
            read.add(new Source(source.source(), registers.getOrDefault(source, 0), source.notes()));
        }
    }

    /** @param registers gets the number of registers that each source has set aside */
    private void chooseSetAside(Map<OfflineDirectory, Integer> registers) {
        sources.forEach(source -> registers.put(source, aside.add(source, unreadable::add)));
        Map<RegisterKey, RegisterCopies> chosen = aside.chooseAgainst(newest);
        newest.clear();
        newest.putAll(chosen);
    }

    private static void noteSetAside(OfflineDirectory source) {
        AtomicLong count = new AtomicLong();
        source.visitSetAside((key, place, mark) -> count.addAndGet(SalvagedVersionReader.isFile(key) ? 1 : 0));
        if (count.get() > 0) {
            source.note(
                    count
                            + " records of files are set aside, and left out. To restore them, run the command again with --set-aside");
        }
    }

    /** The other sources may have forgotten the deletes of these files. */
    private void dropFilesOnlyOf(List<OfflineDirectory> outdated, List<Collection<RegisterCopies>> found) {
        Predicate<RegisterCopies> isInDoubt =
                copies -> SalvagedVersionReader.isFile(copies.key()) && copies.areAllIn(outdated);
        long live = found.stream()
                .flatMap(Collection::stream)
                .filter(isInDoubt)
                .filter(copies -> copies.isLive().orElse(true))
                .count();
        found.forEach(some -> some.removeIf(isInDoubt));
        if (live > 0) {
            unreadable.add(live + " files that are only in "
                    + outdated.stream().map(OfflineDirectory::source).toList()
                    + ", over " + SourceAges.OUTDATED_AFTER.toDays()
                    + " days before the other sources. They may have been"
                    + " deleted since. To restore them all the same, repeat the command without the newer metadata");
        }
    }

    private void noteMissingNodes(List<OfflineDirectory> outdated) {
        List<Optional<NodeId>> nodes = sources.stream()
                .filter(source -> !source.hasOnlyChunks() && !outdated.contains(source))
                .map(OfflineDirectory::nodeId)
                .toList();
        SourceCoverage.of(newest, nodes).ifPresent(coverage -> {
            if (coverage.mayLackFiles()) {
                unreadable.add(
                        "the files that only other nodes had: " + coverage.describe() + ". Name more directories");
            } else if (coverage.mayLackWrites()) {
                unreadable.add("the puts and deletes that these nodes have missed: " + coverage.describe()
                        + ". Name more directories");
            }
        });
    }

    /** Other sources need not cover a gap. It may have held a fast write, or a write of which they have no copy. */
    private void noteGaps() {
        // Chunks without a backup or the folder of a reset are what is left of a data directory.
        boolean hasBackup = sources.stream().anyMatch(source -> source.isBackup() || source.hasOnlyMetadata());
        List<Path> gaps = sources.stream()
                .filter(source -> source.hasOnlyChunks() ? !hasBackup : source.hasGaps())
                .map(OfflineDirectory::source)
                .toList();
        if (!gaps.isEmpty()) {
            unreadable.add("parts of the commit log in " + gaps
                    + ". Files may be missing or older, and deleted ones may come back");
        }
    }

    private static <K> RegisterCopies copies(Map<K, RegisterCopies> all, K key, RegisterKey register) {
        return all.computeIfAbsent(key, absent -> new RegisterCopies(register));
    }

    /** Applies a pending fast write. It counts by the time of its ack, as its delivery would have. */
    private void deliver(RegisterCopies fast) {
        RegisterKey key = SalvagedSpaces.byName(fast.key());
        Optional<SalvagedVersionReader> version = fast.version();
        if (version.isEmpty()) {
            unreadable.add(name(key) + ", a fast write: " + fast.damage());
            return;
        }
        RegisterCopies known = newest.get(key);
        Optional<SalvagedVersionReader> before = known == null ? Optional.empty() : known.version();
        if (before.isPresent()
                && !before.get().isDeleted()
                && (before.get().keepsVersions() || version.get().keepsVersions())) {
            if (!before.get().contains(version.get())) {
                unreadable.add(name(key) + ", a pending write that has yet to join its other versions");
            }
        } else if (before.isEmpty() || version.get().follows(before.get())) {
            newest.put(key, fast.before(known));
        } else if (!before.get().contains(version.get())) {
            overtaken++;
        }
    }

    /** Counts a register by its kind. Returns false if all its copies are damaged. */
    private boolean sort(RegisterKey key, RegisterCopies copies) {
        boolean known = SalvagedVersionReader.isFile(key) ? sortFile(key, copies) : sortRecord(key, copies);
        noteLoss(key, copies, known);
        return known;
    }

    private void noteLoss(RegisterKey key, RegisterCopies copies, boolean readable) {
        if (!readable) {
            unreadable.add(name(key) + ": " + copies.damage());
        } else if (copies.isOlder()) {
            unreadable.add("the last put or delete of " + name(key) + ". An OLDER version takes its place");
        }
    }

    private boolean sortFile(RegisterKey key, RegisterCopies copies) {
        Optional<SalvagedVersionReader> version = copies.version();
        if (version.isPresent() && version.get().isDeleted()) {
            deleted += UserFiles.includes(key.key(), 0) ? 1 : 0;
        } else if (version.isPresent() && UserFiles.includes(version.get().info())) {
            files.put(key, copies);
            if (version.get().keepsVersions()) {
                withVersions.add(key.bucket());
            }
            bytes += version.get().info().sizeBytes();
        }
        return version.isPresent();
    }

    private boolean sortRecord(RegisterKey key, RegisterCopies copies) {
        Optional<Boolean> live = copies.isLive();
        if (live.orElse(false)) {
            if (SalvagedVersionReader.isBucket(key)) {
                Optional<BucketSettings> settings = copies.settings();
                settings.ifPresent(found -> buckets.put(key.key(), found));
                return settings.isPresent() || copies.isLive().isPresent();
            } else if (SalvagedVersionReader.isConflict(key)) {
                conflicts++;
            }
        }
        return live.isPresent();
    }

    /** A cluster of salvaged files may lack some, and must not carry that to the backups of the original. */
    private void dropFollowers() {
        for (String name : List.copyOf(buckets.keySet())) {
            BucketSettings settings = buckets.getOrDefault(name, BucketSettings.DEFAULTS);
            if (ReservedNotes.isSystem(name, settings)) {
                buckets.remove(name);
                Map<RegisterKey, RegisterCopies> own = filesOf(name);
                own.values().forEach(copies -> bytes -= sizeOf(copies));
                own.clear();
            } else if (!FollowRule.allIn(settings).isEmpty()) {
                // Data that was set aside returns to a cluster that still has its followers.
                if (!readsSetAside) {
                    log.warn(
                            "a rebuild does not restore the mirrors and webhooks of bucket {}. A new cluster needs them again",
                            name);
                }
                buckets.put(name, RestorePlan.portable(settings));
            }
        }
    }

    private Map<RegisterKey, RegisterCopies> filesOf(String bucket) {
        return files.subMap(new RegisterKey(bucket, 0, ""), new RegisterKey(bucket + "\0", 0, ""));
    }

    private static long sizeOf(RegisterCopies copies) {
        return copies.version().map(version -> version.info().sizeBytes()).orElse(0L);
    }

    /** Drops the files of deleted buckets. A bucket without any record is kept, because the record itself may be lost. */
    private void dropFilesOfDeletedBuckets() {
        List<RegisterKey> inDeletedBuckets = new ArrayList<>();
        for (RegisterKey key : files.keySet()) {
            if (!buckets.containsKey(key.bucket())) {
                if (newest.containsKey(SalvagedVersionReader.bucket(key.bucket()))) {
                    inDeletedBuckets.add(key);
                } else {
                    buckets.put(key.bucket(), BucketSettings.DEFAULTS);
                    withoutRecord.add(key.bucket());
                }
            }
        }
        for (RegisterKey key : inDeletedBuckets) {
            RegisterCopies copies = files.remove(key);
            if (copies != null) {
                bytes -= sizeOf(copies);
            }
            deleted++;
        }
    }

    private static String name(RegisterKey key) {
        return key.bucket() + "/" + key.key();
    }

    @Override
    public Summary summary() {
        return new Summary(
                List.copyOf(buckets.keySet()),
                files.size(),
                bytes,
                deleted,
                conflicts,
                overtaken,
                List.copyOf(unreadable),
                List.copyOf(read));
    }

    @Override
    public void forEach(Consumer<FileInfo> consumer) {
        for (Map.Entry<RegisterKey, RegisterCopies> file : withAlternatives(files)) {
            for (SalvagedVersion version : versions(file)) {
                if (!version.isMarker()) {
                    consumer.accept(version.info());
                }
            }
        }
    }

    private static Iterable<Map.Entry<RegisterKey, RegisterCopies>> withAlternatives(
            Map<RegisterKey, RegisterCopies> some) {
        return FluentIterable.from(some.entrySet())
                .transformAndConcat(file -> Iterables.transform(
                        file.getValue().withAlternatives(), each -> Map.entry(file.getKey(), each)));
    }

    private boolean wasBuiltOn(FileInfo file, VersionId write) {
        RegisterCopies copies = files.get(new RegisterKey(file.bucket(), 0, file.key()));
        return copies != null
                && copies.withAlternatives().stream()
                        .flatMap(each -> each.version().stream())
                        .anyMatch(found -> found.info().version().equals(file.version())
                                && found.value().descendsFrom(write));
    }

    /** Returns the versions of a file, the oldest first. Notes and skips what has become unreadable since the start. */
    private Iterable<SalvagedVersion> versions(Map.Entry<RegisterKey, RegisterCopies> file) {
        Optional<SalvagedVersionReader> value = file.getValue().version();
        noteLoss(file.getKey(), file.getValue(), value.isPresent());
        return value.map(found -> found.versions(this::chunk, unreadable::add)).orElse(List.of());
    }

    private SalvagedVersion version(FileInfo file) throws IOException {
        RegisterKey key = new RegisterKey(file.bucket(), 0, file.key());
        RegisterCopies copies = files.get(key);
        if (copies == null) {
            throw new NotFoundException("no source has a file " + name(key));
        }
        return copies.withAlternatives().stream()
                .flatMap(each -> each.version().flatMap(value -> value.find(file.version(), this::chunk)).stream())
                .findFirst()
                .orElseThrow(() -> new IOException(
                        name(key) + " can no longer be read in version " + file.version() + ": " + copies.damage()));
    }

    @Override
    public Optional<String> damage(FileInfo file) throws IOException {
        try (InputStream content = open(file)) {
            content.transferTo(OutputStream.nullOutputStream());
            return Optional.empty();
        } catch (CorruptFileException damaged) {
            return Optional.of(String.valueOf(damaged.getMessage()));
        }
    }

    @Override
    public void verify(Consumer<Result> listener) {
        for (Map.Entry<RegisterKey, RegisterCopies> file : withAlternatives(files)) {
            versions(file).forEach(version -> listener.accept(verify(version)));
        }
    }

    private static Result verify(SalvagedVersion version) {
        try (InputStream content = version.isMarker() ? InputStream.nullInputStream() : version.open()) {
            content.transferTo(OutputStream.nullOutputStream());
            return new Result(version.info(), Outcome.RESTORED, "");
        } catch (IOException damaged) {
            return new Result(version.info(), Outcome.INCOMPLETE, String.valueOf(damaged.getMessage()));
        }
    }

    @Override
    public InputStream open(FileInfo file) throws IOException {
        return version(file).open();
    }

    /** Reads a chunk from the first source with a good copy. The sources note damaged ones. */
    private Optional<ByteBuffer> chunk(ChunkId id) {
        return sources.stream()
                .flatMap(source -> source.chunk(id, Transport.MAX_BODY_BYTES).stream())
                .findFirst();
    }

    @Override
    public void restoreInto(KeplerCluster cluster, Consumer<Result> listener) throws IOException {
        restore(cluster, false, false, listener);
    }

    @Override
    public void restoreWithSettingsInto(KeplerCluster cluster, Consumer<Result> listener) throws IOException {
        restore(cluster, true, false, listener);
    }

    private void restore(KeplerCluster cluster, boolean appliesSettings, boolean isDrill, Consumer<Result> listener)
            throws IOException {
        // A marker is restored by a delete, which would also delete or supersede its key in a trash. So the trashes
        // come last.
        for (Map.Entry<String, BucketSettings> bucket : buckets.entrySet().stream()
                .sorted(Comparator.comparing(entry -> UploadPath.isTrash(entry.getKey())))
                .toList()) {
            String name = bucket.getKey();
            new BucketRestore(
                            cluster,
                            name,
                            fitToFiles(name, bucket.getValue()),
                            !withoutRecord.contains(name),
                            appliesSettings,
                            isDrill,
                            readsSetAside ? Replacement.ifLossless(this::wasBuiltOn) : Replacement.NEVER,
                            file -> readsSetAside && !isDrill && aside.isCovered(file),
                            InstantSource.system(),
                            listener,
                            unreadable::add)
                    .run(Iterables.transform(withAlternatives(filesOf(name)), this::versions));
        }
    }

    /** A record that is lost or outdated may lack the versioning and the holds that the files of its bucket need. */
    private BucketSettings fitToFiles(String bucket, BucketSettings settings) {
        if (settings.holds() || !withVersions.contains(bucket)) {
            return settings;
        }
        String lost = "the settings of the bucket " + bucket;
        if (Iterables.any(withAlternatives(filesOf(bucket)), this::hasHold)) {
            unreadable.add(lost + ". It gets versioning and holds, because it has versions with a hold");
            return settings.withVersioning(BucketSettings.Versioning.ON).withHolds();
        } else if (settings.versioning() == BucketSettings.Versioning.OFF) {
            unreadable.add(lost + ". It gets versioning, because it has versions");
            return settings.withVersioning(BucketSettings.Versioning.ON);
        }
        return settings;
    }

    private boolean hasHold(Map.Entry<RegisterKey, RegisterCopies> file) {
        return Iterables.any(
                versions(file), version -> !version.info().notes().hold().equals(Hold.NONE));
    }

    @Override
    public void restoreAsDrill(Path directory, Consumer<Result> listener) throws IOException {
        Path target = directory.toAbsolutePath().normalize();
        for (OfflineDirectory source : sources) {
            if (target.startsWith(source.source().toAbsolutePath().normalize())) {
                throw new IOException(
                        directory + " is in the source " + source.source() + ". A drill needs a new directory");
            }
        }
        try (KeplerNode node = RestoreDrill.start(target)) {
            restore(node.cluster(), false, true, listener);
        }
    }

    @Override
    public void close() throws IOException {
        IOException failed = null;
        for (OfflineDirectory source : sources) {
            try {
                source.close();
            } catch (IOException failure) {
                if (failed == null) {
                    failed = failure;
                } else {
                    failed.addSuppressed(failure);
                }
            }
        }
        if (failed != null) {
            throw failed;
        }
    }

    @Override
    public String toString() {
        return "Salvage[sources=" + sources.size() + "]";
    }
}

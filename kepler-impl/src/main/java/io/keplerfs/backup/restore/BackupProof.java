package io.keplerfs.backup.restore;

import static io.keplerfs.backup.restore.FileWalk.found;

import com.google.common.io.Closer;
import io.keplerfs.FileInfo;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.index.Coverage;
import io.keplerfs.backup.index.IndexException;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.index.IndexSearch;
import io.keplerfs.backup.index.IndexTable;
import io.keplerfs.backup.index.KeySelection;
import io.keplerfs.backup.mirror.IndexUpkeep;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.restore.UserFiles;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tells by the claim and the index of a site which files it should have, and as of when. It records what speaks against the whole
 * backup under the key of the claim. Thread-safe.
 */
public final class BackupProof implements AutoCloseable {
    /** The proof of a loss reads the index twice. After so many, the backup has failed anyway. */
    private static final int MOST_PROVEN_LOSSES = 8;

    private final AtomicInteger provenLosses = new AtomicInteger();
    private final Site site;
    private final IndexSearch search;
    private final FileWalk walk;
    private final Optional<Instant> time;
    private Optional<IndexTable> index = Optional.empty();

    /** The index as it was when a copy was missed. Null until then, and after it has missed a delete. */
    private @Nullable List<IndexTable> later;

    /** @param time of the state to prove, or empty for the current one */
    public BackupProof(Site site, FileWalk walk, Optional<Instant> time) {
        this(site, walk, time, KeySelection.ALL);
    }

    /** Knows only the selected keys. */
    public BackupProof(Site site, FileWalk walk, Optional<Instant> time, KeySelection selection) {
        this.site = site;
        this.search = new IndexSearch(new SiteIndexObjects(site), selection);
        this.walk = walk;
        this.time = time;
    }

    /** Reads the index, and records the first reason why the site may lack files. */
    void load(Optional<MirrorClaim.Coverage> claimed) throws IOException {
        Optional<String> ofIndex = loadIndex(claimed);
        // The claim is that of today, and an index of that time knows better.
        claimed.filter(coverage -> time.isEmpty() || index.isEmpty())
                .flatMap(this::gapIn)
                .or(() -> ofIndex)
                .ifPresent(this::recordGap);
    }

    /** Returns what is wrong with the index. The claim was read before, so an index that it promises has been written. */
    Optional<String> loadIndex(Optional<MirrorClaim.Coverage> claimed) throws IOException {
        if (claimed.filter(coverage -> coverage.indexSinceMillis() == 0).isPresent()) {
            // A cluster that adopted the backup at format level 2 has let its index go out of date.
            return Optional.empty();
        }
        try {
            index = walk.insist(() -> time.isPresent() ? search.at(time.get()) : search.current());
            if (index.isEmpty() && claimed.filter(this::promisesIndex).isPresent()) {
                return Optional.of(
                        time.isPresent()
                                ? "the backup of that time is beyond retention: files may be missing, because the target has no index of that time left"
                                : "the backup is unproven: files may be missing, because the target lacks its index in "
                                        + IndexFormat.PREFIX);
            }
        } catch (IndexException failure) {
            return Optional.of("the backup is unproven: files may be missing, because its index cannot be read: "
                    + failure.getMessage());
        }
        return Optional.empty();
    }

    private boolean promisesIndex(MirrorClaim.Coverage claimed) {
        return claimed.indexSinceMillis() > 0
                && time.filter(then -> then.toEpochMilli() < claimed.indexSinceMillis())
                        .isEmpty();
    }

    /** Says why the site may lack files that the original had. */
    Optional<String> gapIn(MirrorClaim.Coverage coverage) {
        Instant first = Instant.ofEpochMilli(coverage.firstCompleteMillis());
        if (time.isPresent() && coverage.firstCompleteMillis() > 0) {
            if (time.get().isBefore(first)) {
                return Optional.of(
                        "the backup was not whole then: files may be missing, because the target did not have all of them before "
                                + first);
            }
        } else if (!coverage.isComplete()) {
            return Optional.of(
                    "the backup is not whole: files may be missing, because the mirror has not ended its pass over all of them");
        }
        return coverage.hasFailedKeys()
                ? Optional.of(
                        "the backup is not whole: files may be missing or old, because the mirror has failed keys")
                : Optional.empty();
    }

    void recordGap(String detail) {
        walk.record(new MirrorCopy.Finding(SiteKeys.CLAIM, MirrorCopy.Outcome.MISSING, 0, detail, true));
    }

    /** Empty without an index. */
    Optional<Instant> completeAt() {
        return index.map(table -> Instant.ofEpochMilli(table.coverage().completeMillis()));
    }

    /** Reads only as much of the index as its date needs. */
    static Optional<Instant> ageOf(Site site, FileWalk walk, MirrorClaim claim) throws IOException {
        try (BackupProof proof =
                new BackupProof(site, walk, Optional.empty(), new KeySelection(SiteKeys.CLAIM, true))) {
            return proof.loadIndex(Optional.of(claim.coverage())).isPresent() ? Optional.empty() : proof.completeAt();
        }
    }

    void requireCompleteSince(Instant earliest) {
        if (completeAt().isEmpty()) {
            recordGap("the backup may be too old: without an index, it does not tell its age");
        } else if (completeAt().get().isBefore(earliest)) {
            recordGap("the backup is too old: it has the changes up to "
                    + completeAt().get());
        }
    }

    boolean hasIndex() {
        return index.isPresent();
    }

    /** Whether the bucket had this file, as far as an index tells. */
    boolean expects(String key) throws IOException {
        return index.isPresent()
                && index.get().find(key).filter(line -> !line.isLeaving()).isPresent();
    }

    /** Whether the index names this very copy. */
    boolean names(String key, Origin copy) throws IOException {
        return index.isPresent()
                && index.get().find(key).map(IndexLine::identity).equals(Optional.of(copy.identity()));
    }

    /** Whether the index has the key, and names no copy with the type, metadata and notes of this file. */
    boolean describesOtherwise(FileInfo file) throws IOException {
        return index.isPresent()
                && index.get()
                        .find(file.key())
                        .filter(line -> !Origin.namesDescription(line.identity(), file))
                        .isPresent();
    }

    /** The note with which a mirror continues this index. Empty without an index. */
    Optional<String> noteOfIndex() {
        return index.map(table -> IndexUpkeep.noteOfWhole(table.id(), table.serial()));
    }

    /** Counts the files of the index that {@link #see} was not called for. Empty without an index. */
    OptionalLong expectedFiles() throws IOException {
        AtomicLong files = new AtomicLong();
        eachUnseen(line -> files.incrementAndGet());
        return hasIndex() ? OptionalLong.of(files.get()) : OptionalLong.empty();
    }

    /** Takes a key out of {@link #eachUnseen}. */
    void see(String key) throws IOException {
        if (index.isPresent()) {
            index.get().tick(key);
        }
    }

    /** Takes a key out of {@link #eachUnseenList}. */
    void seeList(String key) throws IOException {
        if (index.isPresent()
                && index.get().find(key).filter(IndexLine::hasOnlyList).isPresent()) {
            see(key);
        }
    }

    /** Tells each deleted file of the index that has a list of versions, unless {@link #seeList} was called for it. */
    void eachUnseenList(IndexTable.Listener listener) throws IOException {
        if (index.isPresent()) {
            index.get().eachUnticked(line -> {
                if (line.hasOnlyList() && UserFiles.includes(line.key(), 1)) {
                    listener.accept(line);
                }
            });
        }
    }

    /** What speaks against a copy that a mirror has written. Empty if it is the one that the index names, or a later one. */
    Optional<MirrorCopy.Finding> doubt(String key, Origin copy) throws IOException {
        if (index.isEmpty()) {
            return Optional.empty();
        }
        Coverage coverage = index.get().coverage();
        Optional<IndexLine> line = index.get().find(key).filter(found -> !found.hasOnlyList());
        if (line.isEmpty()) {
            return coverage.keepsDeleted() || copy.mark().step() > coverage.step()
                    ? Optional.empty()
                    : found(key, MirrorCopy.Outcome.EXTRA, "the target has a copy of a file that was deleted");
        } else if (line.get().isLeaving()
                || line.get().identity().equals(copy.identity())
                || copy.mark().step() > Math.max(line.get().step(), coverage.step())) {
            return Optional.empty();
        }
        return found(
                key,
                MirrorCopy.Outcome.DIFFERENT,
                line.get().isRefused()
                        ? "the mirror could not copy the last version, and the target has only an older one"
                        : "the target has lost the last version that it was sent, and has only an older one");
    }

    /** Whether the mirror has kept the copies of deleted files. */
    boolean keepsDeleted() {
        return index.isPresent() && index.get().coverage().keepsDeleted();
    }

    /** See {@link IndexLine#wasDeletedWhilePrivate}. */
    boolean wasDeletedWhilePrivate(String key, Site.Entry copy) throws IOException {
        Optional<IndexLine> line = keepsDeleted() ? index.orElseThrow().find(key) : Optional.empty();
        return line.isPresent()
                && line.get().wasDeletedWhilePrivate()
                && copy.origin().map(Origin::identity).equals(line.map(IndexLine::identity));
    }

    /** Whether the index names the bytes of an object that has no origin. It reads the object. */
    boolean namesBytesOf(String key, Site.Entry object) throws IOException {
        Optional<IndexLine> line = index.isPresent() ? index.get().find(key) : Optional.empty();
        return line.isPresent() && Origin.namesBytes(line.get().identity(), CheckedStream.sha256(site.open(object)));
    }

    /** Tells each file of the index that {@link #see} was not called for. */
    void eachUnseen(IndexTable.Listener listener) throws IOException {
        if (index.isPresent()) {
            index.get().eachUnticked(line -> {
                if (!line.isLeaving() && UserFiles.includes(line.key(), 0)) {
                    listener.accept(line);
                }
            });
        }
    }

    /**
     * Whether a copy that the caller has not found is lost. The mirror announces each delete in the index. So a copy is lost if it is absent
     * between two reads of the index that have the same line for it.
     */
    public boolean isLost(String key) throws IOException {
        if (wasDeletedMeanwhile(key)) {
            return false;
        } else if (provenLosses.get() >= MOST_PROVEN_LOSSES) {
            return isAbsent(key);
        }
        Optional<IndexLine> line = currentLine(key);
        if (line.isEmpty()) {
            forgetLater();
            return false;
        }
        boolean isLost = isAbsent(key)
                && currentLine(key)
                        .filter(next -> next.equals(line.get())
                                || next.isRefused()
                                || line.get().isRefused())
                        .isPresent();
        provenLosses.addAndGet(isLost ? 1 : 0);
        return isLost;
    }

    private boolean isAbsent(String key) throws IOException {
        return site.stat(SiteKeys.ofCopy(key), Optional.empty()).isEmpty();
    }

    /** Empty if the mirror has deleted the copy. If the index is lost, the file counts as refused, which excuses no absence. */
    private Optional<IndexLine> currentLine(String key) throws IOException {
        IndexLine noExcuse = IndexLine.refused(key, 0);
        try (IndexTable now = new IndexSearch(search.objects(), new KeySelection(key, true))
                .current()
                .orElse(null)) {
            return now == null || now.coverage().keepsDeleted()
                    ? Optional.of(noExcuse)
                    : now.find(key).filter(line -> !line.isLeaving());
        } catch (IndexException unknown) {
            rethrowOutage(unknown);
            return Optional.of(noExcuse);
        }
    }

    private static void rethrowOutage(IndexException failure) throws IndexException {
        if (!failure.isLoss()) {
            throw failure;
        }
    }

    /** Reads the index once more for all keys, so that a deleted folder costs no requests for each file. It misses later deletes. */
    private synchronized boolean wasDeletedMeanwhile(String key) throws IOException {
        if (later == null) {
            try {
                later = search.current().stream().toList();
            } catch (IndexException unknown) {
                rethrowOutage(unknown);
                later = List.of();
            }
        }
        return !later.isEmpty()
                && !later.get(0).coverage().keepsDeleted()
                && later.get(0).find(key).map(IndexLine::isLeaving).orElse(true);
    }

    private synchronized void forgetLater() throws IOException {
        List<IndexTable> outdated = later;
        later = null;
        if (outdated != null && !outdated.isEmpty()) {
            outdated.get(0).close();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        try (Closer tables = Closer.create()) {
            index.ifPresent(table -> tables.register(table));
            forgetLater();
        }
    }
}

package io.keplerfs.backup.restore;

import static io.keplerfs.backup.restore.FileWalk.found;
import static io.keplerfs.backup.site.VersionStamp.highest;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.backup.site.VersionList.Line;
import io.keplerfs.backup.site.VersionStamp;
import io.keplerfs.base.async.Times;
import io.keplerfs.follow.feed.MirrorStart;
import io.keplerfs.inner.CurrentNotes;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.KeyState;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Writes the files of a backup into a cluster that serves no calls yet, as the very versions that they were. It first goes through the
 * {@linkplain VersionList lists of versions}, the oldest version of each key first, and then through the current copies. A copy that is
 * in doubt is not written. It can be repeated after any failure. One object serves one pass, on many threads.
 *
 * <p>Only a lock gets a new id and date. Its next token follows from its date, and the backup may lack its last holders.
 */
final class ExactRestore {
    /** Most of the time of a small file is the round trip to the target. */
    static final int WORKERS = 64;

    /** Such a file comes with one request, and is held in memory. */
    private static final int SMALL_BYTES = 256 << 10;

    /** A larger file is streamed, and holds about one chunk at a time. */
    private static final int STREAM_BYTES = 4 << 20;

    /** For the files that are not small. The workers limit the small ones to 16 MiB. */
    private static final int BUDGET_BYTES = 32 << 20;

    /** S3 refuses the requests of a node whose clock differs by more. */
    private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(15);

    private static final KeyState NOTHING = new KeyState(List.of(), OptionalLong.empty(), false, false);

    private final InnerBucket bucket;
    private final Site site;
    private final FileWalk walk;
    private final BackupProof proof;
    private final FileRestore rules;
    private final RestoreDestination destination;
    private final SiteCopy.Terms terms;
    private final Instant unchangedIfBefore;
    private final UnfinishedMoves moves;
    private final Semaphore freeBytes = new Semaphore(BUDGET_BYTES);

    private volatile BucketSettings settings;

    /** Whether a key has nothing until its current copy is written, so that it need not be read. */
    private volatile boolean isEmpty;

    /** An older version cannot be put below a newer one later. So the current copies of these lists wait for the next pass. */
    private final Set<String> failedLists = ConcurrentHashMap.newKeySet();

    /** The keys that were given up, and whose newest state has come all the same. */
    private final Set<String> saved = ConcurrentHashMap.newKeySet();

    /** The keys whose state the index does not have. It stops growing above {@link MirrorStart#MOST_KEYS}. */
    private final Set<String> unindexed = ConcurrentHashMap.newKeySet();

    /**
     * @param beganAt when the first pass has begun
     * @param isEmpty whether the bucket has no file, and keeps no versions
     */
    ExactRestore(
            FileRestore rules,
            FileWalk walk,
            RestoreDestination destination,
            SiteCopy.Terms terms,
            Instant beganAt,
            boolean isEmpty) {
        this.bucket = InnerBucket.require(rules.bucket());
        this.site = rules.site();
        this.proof = rules.proof();
        this.walk = walk;
        this.rules = rules;
        this.destination = destination;
        this.settings = rules.plan().present();
        this.terms = terms;
        this.isEmpty = isEmpty;
        this.unchangedIfBefore =
                Times.min(beganAt, proof.completeAt().orElse(beganAt)).minus(CLOCKS_DIFFER);
        this.moves = new UnfinishedMoves(unchangedIfBefore);
    }

    void run() throws IOException {
        Site.forEach(
                next -> walk.insist(() -> site.listBelow(VersionList.LISTS, false, next)),
                list -> walk.submit(list.key(), new ListJob(list.key(), list.sizeBytes(), Optional.empty()), false));
        walk.awaitIdle();
        proof.eachUnseenList(line -> restoreUnlistedList(line.key()));
        walk.awaitIdle();
        walk.eachCopy(site, this::jobOf);
        walk.awaitIdle();
        CopyChoice.restoreUnlisted(
                site,
                walk,
                proof,
                (key, copy) -> failedLists.contains(VersionList.nameOf(key))
                        ? Optional.empty()
                        : restoreCurrent(key, new Site.Opened(copy, site.open(copy))));
        walk.awaitIdle();
        hideGivenUp();
        moves.complete(bucket, walk, this::noteUnindexed);
        walk.awaitIdle();
    }

    /** A listing may pass over an object that is there. A list that has failed before its key was known is reported already. */
    private void restoreUnlistedList(String key) {
        String name = VersionList.nameOf(key);
        if (!failedLists.contains(name)) {
            walk.submit(name, new ListJob(name, Long.MAX_VALUE, Optional.of(key)), false);
        }
    }

    /** The keys that the mirror must send to bring the index up to date. Empty if they are too many. */
    Optional<Set<String>> unindexedKeys() {
        return Optional.<Set<String>>of(new TreeSet<>(unindexed)).filter(keys -> keys.size() <= MirrorStart.MOST_KEYS);
    }

    private void noteUnindexed(String key) {
        if (unindexed.size() <= MirrorStart.MOST_KEYS) {
            unindexed.add(key);
        }
    }

    /** An older version, or the file of another target, must not pass for one that was given up. */
    private void hideGivenUp() throws IOException {
        for (String key : new TreeSet<>(terms.givenUp())) {
            Optional<FileInfo> other = saved.contains(key) ? Optional.empty() : walk.insist(() -> bucket.find(key));
            if (other.isPresent()) {
                bucket.delete(key, DeleteOptions.ifMatch(other.get().etag()));
            }
        }
    }

    private Optional<Site.Opened> open(String name, long sizeBytes) throws IOException {
        if (sizeBytes <= SMALL_BYTES) {
            return site.openSmall(name);
        }
        Optional<Site.Entry> entry = site.stat(name, Optional.empty());
        return entry.isEmpty() ? Optional.empty() : Optional.of(new Site.Opened(entry.get(), site.open(entry.get())));
    }

    /** Restores all of one key but its current copy. */
    private final class ListJob implements FileWalk.Job {
        private final String name;
        private final long sizeBytes;
        private Optional<String> key;

        ListJob(String name, long sizeBytes, Optional<String> key) {
            this.name = name;
            this.sizeBytes = sizeBytes;
            this.key = key;
        }

        @Override
        public Optional<String> key() {
            return key;
        }

        @Override
        public void failed() {
            if (!isGivenUp()) {
                failedLists.add(name);
            }
        }

        private boolean isGivenUp() {
            return terms.givenUp().contains(name)
                    || key.filter(terms.givenUp()::contains).isPresent();
        }

        @Override
        public Optional<Finding> run() throws IOException {
            if (key.isPresent() && terms.givenUp().contains(name)) {
                return Optional.empty();
            }
            Site.Opened opened = open(name, sizeBytes)
                    .orElseThrow(
                            () -> new CorruptFileException("the target no longer has the list of its older versions"));
            VersionList list = VersionList.read(opened.entry(), opened.content());
            key = Optional.of(list.key());
            proof.seeList(list.key());
            if (UserFiles.includes(list.key(), 1)) {
                restoreList(list, isGivenUp());
            }
            return Optional.empty();
        }
    }

    /** @param skipsFailures whether the versions that fail were given up */
    private void restoreList(VersionList list, boolean skipsFailures) throws IOException {
        String key = list.key();
        isEmpty = false;
        KeyState state = bucket.stateOf(key);
        OptionalLong token = highest(state.token(), tokenOf(list));
        Optional<String> replaced = state.current().map(FileInfo::etag);
        for (Line line : linesToWrite(list, state)) {
            try {
                replaced = restoreLine(key, line, token, replaced);
            } catch (IOException failure) {
                if (!skipsFailures || failure instanceof InterruptedIOException) {
                    throw failure;
                }
            }
        }

        KeyState after = bucket.stateOf(key);
        if (after.versions().isEmpty() && !after.token().equals(token)) {
            keepToken(key, token.orElseThrow());
        } else if (after.current().isPresent() && !proof.expects(key)) {
            noteUnindexed(key);
        }
        if (list.current().isPresent() && after.find(list.current().get()).isPresent()) {
            noteSaved(key);
        }
    }

    /** A current version that was an older one before is written from its line. If the list lacks the token, its current copy has it. */
    private OptionalLong tokenOf(VersionList list) throws IOException {
        if (list.token().isPresent()
                || list.lines().stream()
                        .noneMatch(line ->
                                list.current().equals(Optional.of(line.stamp().id())))) {
            return list.token().stream().mapToLong(Long::longValue).max();
        }
        return site.stat(SiteKeys.ofCopy(list.key()), Optional.empty())
                .flatMap(Site.Entry::origin)
                .flatMap(Origin::stamp)
                .map(VersionStamp::token)
                .orElse(OptionalLong.empty());
    }

    /** The lines after the last one that an earlier pass has written. None if that pass has got to the current copy. */
    private static List<Line> linesToWrite(VersionList list, KeyState state) {
        Set<VersionId> present = state.versions().stream()
                .map(version -> version.file().version())
                .collect(Collectors.toSet());
        int from = list.lines().size();
        if (list.current().filter(present::contains).isEmpty()) {
            while (from > 0
                    && !present.contains(list.lines().get(from - 1).stamp().id())) {
                from--;
            }
        }
        return list.lines().subList(from, list.lines().size());
    }

    /** Returns the etag of the file afterwards. Empty after a marker. */
    private Optional<String> restoreLine(String key, Line line, OptionalLong token, Optional<String> replaced)
            throws IOException {
        VersionStamp stamp = line.stamp();
        if (line.isMarker()) {
            allow(stamp);
            bucket.restoreMarker(key, fenced(sameAs(stamp, PutOptions.defaults()), token));
            return Optional.empty();
        }
        Site.Opened copy = open(VersionList.nameOfCopy(key, stamp.id()), Long.MAX_VALUE)
                .filter(opened -> opened.entry().origin().isPresent())
                .orElseThrow(() -> new CorruptFileException(
                        "the target lacks its version " + stamp.id() + ", which the mirror has sent"));
        return Optional.of(write(key, copy, stamp, token, replaced).etag());
    }

    /** Only a delete stores a token without a file. In a bucket with versions, it also leaves a marker. */
    private void keepToken(String key, long token) throws IOException {
        bucket.restoreMarker(
                key,
                PutOptions.defaults().withRestored(rules.clock().wall(), false).withFencingToken(token));
        for (FileVersion marker : bucket.stateOf(key).versions()) {
            if (marker.marker()) {
                bucket.versions().delete(key, marker.file().version(), DeleteOptions.defaults());
            }
        }
    }

    private FileWalk.Job jobOf(String key, Site.Listed listed) {
        return new FileWalk.Job() {
            /** The file is reported, so it is not missed later. */
            @Override
            public void failed() throws IOException {
                proof.see(key);
            }

            @Override
            public Optional<Finding> run() throws IOException {
                if (!failedLists.isEmpty() && failedLists.contains(VersionList.nameOf(key))) {
                    proof.see(key);
                    return Optional.empty();
                } else if (isRestoredAlready(key, listed)) {
                    proof.see(key);
                    noteSaved(key);
                    return Optional.of(new Finding(key, Outcome.EQUAL, listed.sizeBytes(), ""));
                }
                Optional<Site.Opened> copy = open(listed.key(), listed.sizeBytes());
                if (copy.isEmpty()) {
                    // The index judges a file that it names. Any other one may have come since the index was written.
                    return proof.expects(key)
                            ? Optional.empty()
                            : found(key, Outcome.MISSING, "the target has listed it, and then did not have it");
                }
                proof.see(key);
                return restoreCurrent(key, copy.get());
            }
        };
    }

    /** So a pass that is repeated for a few files sends no request for most of the others. Only its copy has the claim of a move. */
    private boolean isRestoredAlready(String key, Site.Listed listed) throws IOException {
        if (isEmpty
                || terms.layer() != SiteCopy.Layer.ONLY
                || !listed.arrivedAt().isBefore(unchangedIfBefore)) {
            return false;
        }
        KeyState state = bucket.stateOf(key);
        return !state.keepsVersions()
                && state.current().isPresent()
                && !proof.describesOtherwise(state.current().get());
    }

    private Optional<Finding> restoreCurrent(String key, Site.Opened copy) throws IOException {
        if (copy.entry().origin().isEmpty()) {
            return found(key, Outcome.DIFFERENT, "the object at the target is foreign or has lost its metadata");
        }
        Origin origin = copy.entry().origin().get();
        Optional<Finding> doubt = proof.doubt(key, origin);
        if (doubt.isPresent()) {
            return doubt;
        }
        VersionStamp stamp = origin.stamp().orElseGet(() -> stampOfOlderRelease(origin));
        KeyState state = isEmpty && !stamp.hasList() ? NOTHING : bucket.stateOf(key);
        if (stamp.hasList() && state.versions().isEmpty() && lacksList(key)) {
            return found(key, Outcome.MISSING, "the target no longer has the list of its older versions");
        }

        moves.see(key, stamp, copy.content().description().notes());
        Optional<FileVersion> present = state.find(stamp.id());
        boolean stays = present.isPresent() || hasLaterFile(state, stamp);
        if (!stays) {
            write(
                    key,
                    copy,
                    stamp,
                    highest(state.token(), stamp.token()),
                    state.current().map(FileInfo::etag));
        } else if (present.isPresent() && terms.layer() == SiteCopy.Layer.OVER_BASE) {
            takeNotes(present.get().file(), copy, stamp);
        }
        if (!proof.names(key, origin)
                || (stays && present.filter(FileVersion::newest).isEmpty())) {
            noteUnindexed(key);
        }
        noteSaved(key);
        return Optional.of(new Finding(
                key, stays ? Outcome.EQUAL : Outcome.RESTORED, copy.entry().sizeBytes(), ""));
    }

    private VersionStamp stampOfOlderRelease(Origin origin) {
        return new VersionStamp(
                VersionStamp.idFor(origin),
                origin.writtenAt(),
                rules.plan().present().versioning() == BucketSettings.Versioning.ON,
                rules.plan().withRetention(Notes.NONE, origin.writtenAt()).hold(),
                OptionalLong.empty(),
                false);
    }

    private boolean lacksList(String key) throws IOException {
        return !terms.givenUp().contains(key)
                && !terms.givenUp().contains(VersionList.nameOf(key))
                && site.stat(VersionList.nameOf(key), Optional.empty()).isEmpty();
    }

    /** An earlier attempt may have put the file of the own backup over that of the base, or a merge may have brought one. */
    private boolean hasLaterFile(KeyState state, VersionStamp stamp) {
        return terms.layer() != SiteCopy.Layer.OVER_BASE
                && !stamp.hasList()
                && state.current()
                        .filter(file -> file.modifiedAt().isAfter(stamp.date()))
                        .isPresent();
    }

    /** The base has the same version, with the notes of an earlier time. */
    private void takeNotes(FileInfo present, Site.Opened copy, VersionStamp stamp) throws IOException {
        Notes notes = notesOf(copy, stamp);
        if (!notes.equals(present.notes())
                && present.isEncrypted()
                        == StoredContent.isEncrypted(copy.content().description())) {
            bucket.versions().replaceNotes(present, CurrentNotes.withKeyOf(present, notes), true);
        }
    }

    private void noteSaved(String key) {
        if (terms.givenUp().contains(key)) {
            saved.add(key);
        }
    }

    private Notes notesOf(Site.Opened copy, VersionStamp stamp) {
        Notes original = UserFiles.withoutOwnNotes(copy.content().description().notes());
        return rules.plan().grantsOf(original, Optional.empty()).withHold(stamp.hold());
    }

    /** @param replaced the etag of the current file. A restorer that was paused past its lease so changes nothing */
    @CanIgnoreReturnValue
    private FileInfo write(
            String key, Site.Opened copy, VersionStamp stamp, OptionalLong token, Optional<String> replaced)
            throws IOException {
        Site.Content content = copy.content();
        requireSafe(key, copy);
        allow(stamp);
        boolean isLock =
                UserFiles.isLock(content.sizeBytes(), content.description().metadata());
        int share = content.sizeBytes() <= SMALL_BYTES ? 0 : (int) Math.min(content.sizeBytes(), STREAM_BYTES);
        try {
            freeBytes.acquire(share);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the restore was stopped");
        }
        try (InputStream bytes = rules.meter().counting(CopyCheck.open(copy.entry(), content))) {
            Site.Description description = content.description().withNotes(notesOf(copy, stamp));
            UnaryOperator<PutOptions> options = put -> fenced(isLock ? put : sameAs(stamp, put), token);
            return share == 0 && description.parts().isEmpty()
                    ? StoredContent.writeSmall(bucket, key, description, bytes.readAllBytes(), replaced, options)
                    : StoredContent.write(bucket, key, description, bytes, replaced, options);
        } finally {
            freeBytes.release(share);
        }
    }

    /** A copy can reach the target before the settings that have turned versions or holds on. */
    private void allow(VersionStamp stamp) throws IOException {
        UnaryOperator<BucketSettings> fitting = now -> {
            boolean isHeld = !stamp.hold().equals(Hold.NONE);
            BucketSettings versioned =
                    (isHeld || stamp.versioned()) && now.versioning() == BucketSettings.Versioning.OFF
                            ? now.withVersioning(BucketSettings.Versioning.ON)
                            : now;
            return isHeld && !now.holds() ? versioned.withHolds() : versioned;
        };
        BucketSettings known = settings;
        if (!fitting.apply(known).equals(known)) {
            settings = destination.change(fitting);
        }
    }

    private void requireSafe(String key, Site.Opened copy) throws IOException {
        Optional<String> obstacle =
                rules.check(key, copy.entry(), copy.content()).obstacle();
        if (obstacle.isPresent()) {
            throw new ForbiddenException(obstacle.get());
        } else if (rules.grants()
                .publishes(
                        key, copy.content().description().notes(), proof.wasDeletedWhilePrivate(key, copy.entry()))) {
            throw new ForbiddenException("the policy of the bucket would make '" + Excerpt.of(key)
                    + "' public, and the backup does not show that it was");
        }
    }

    private static PutOptions sameAs(VersionStamp stamp, PutOptions options) {
        return options.withVersion(stamp.id()).withRestored(stamp.date(), stamp.versioned());
    }

    private static PutOptions fenced(PutOptions options, OptionalLong token) {
        return token.isPresent() ? options.withFencingToken(token.getAsLong()) : options;
    }
}

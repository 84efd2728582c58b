package io.keplerfs.backup.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.CopySeal;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.PlainView;
import io.keplerfs.backup.site.SharedPrefix;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.backup.site.VersionStamp;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.KeyState;
import io.keplerfs.restore.StateDate;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Makes the site's copy of one key equal to the source. Thread-safe.
 *
 * <ol>
 *   <li>It reads the copy's entry, and then the source. So the source is at least as new as the copy.
 *   <li>It puts or deletes, on condition that the copy is still as it was.
 *   <li>It reads the source again, and repeats if that has changed. A node that was paused past its lease may have written over the
 *       work of its successor, where a condition could not tell. If there is no successor, a busy file is left to the feed and its {@link Pacing}.
 * </ol>
 *
 * @param isExact whether it also sends the {@link VersionStamp} and the {@link OlderVersions}. The source is then that of a node
 * @param allowsHolds whether the bucket allows holds. Each copy then has a stamp, so that a restore can tell "no hold" from "unknown"
 */
public record KeyCopy(
        Bucket source,
        BucketInfo sourceInfo,
        Site site,
        KnownNames names,
        Pacing pacing,
        ClaimGuard guard,
        TargetLink link,
        WrappingKeys keys,
        boolean deletes,
        Announcer announcer,
        boolean isExact,
        boolean allowsHolds) {
    /** A key that changes faster than it is copied must not hold up the others. The feed names it again. */
    private static final int MOST_ROUNDS = 4;

    /** Such a file is read once, for its hash and to be sent. */
    private static final int SMALL_BYTES = 256 << 10;

    /** Hears of copies before they are deleted or written. */
    interface Announcer {
        void announceDeletes(List<String> keys) throws IOException;

        /** Runs before the bytes of a version are read, and may wait for memory. */
        void sending(FileInfo file) throws IOException;

        /** Runs on any thread that reads those bytes. */
        void moved();
    }

    /**
     * What a call has left at the site.
     *
     * @param origin of the copy. Empty if there is none that a mirror has written
     * @param isKept whether the file is deleted, and its copy stays
     * @param hasList whether the key has a list of versions
     */
    record Result(Optional<Origin> origin, long sentBytes, boolean isKept, boolean hasList) {
        Result(Optional<Origin> origin, long sentBytes, boolean isKept) {
            this(origin, sentBytes, isKept, false);
        }
    }

    /**
     * What one put or delete has done.
     *
     * @param keepsOldBytes whether the copy is known to begin with bytes of the one that it has replaced
     * @param sharesSpace whether the site stores those bytes only once
     */
    private record Written(Optional<Origin> origin, long sentBytes, boolean keepsOldBytes, boolean sharesSpace) {
        Written(Optional<Origin> origin, long sentBytes) {
            this(origin, sentBytes, false, false);
        }
    }

    Result run(String key) throws IOException {
        History history = new History(key);
        Result result = run(key, history);
        if (result.origin.isEmpty() && history.isObsolete) {
            announcer.announceDeletes(List.of(key));
            history.versions.deleteList(key);
        }
        return new Result(
                result.origin,
                result.sentBytes + history.sentBytes,
                result.isKept,
                history.hasList && !history.isObsolete);
    }

    private Result run(String key, History history) throws IOException {
        Result result = new Result(Optional.empty(), 0, false);
        for (int round = 1; round <= MOST_ROUNDS; round++) {
            boolean isNew = round == 1 && names.lacks(SiteKeys.ofCopy(key));
            Optional<Site.Entry> copy = isNew ? Optional.empty() : site.stat(SiteKeys.ofCopy(key), Optional.empty());
            Optional<FileSnapshot> file = PlainView.findFor(site, source, key);
            if (isNew && file.isEmpty()) {
                // No condition would notice a copy that a former holder of the lease has written after the listing.
                continue;
            }
            Written written;
            try {
                Optional<VersionStamp> stamp = isExact ? history.send(file, copy) : file.flatMap(this::stampOfHold);
                if (isInOrder(copy, file, stamp)) {
                    if (file.isPresent()) {
                        repair(copy.orElseThrow(), file.get());
                    }
                    return new Result(copy.flatMap(Site.Entry::origin), result.sentBytes, file.isEmpty());
                }
                written = file.isPresent()
                        ? write(SiteKeys.ofCopy(key), copy, file.get(), stamp, round == 1)
                        : delete(key, copy.orElseThrow());
            } catch (UnreadableException unreadable) {
                if (round == MOST_ROUNDS) {
                    throw new KeyRefusedException(
                            "the cluster cannot read the file: " + unreadable.getMessage(), unreadable);
                }
                link.clock().pauseCall(Duration.ofSeconds(1));
                continue;
            } catch (PreconditionFailedException otherWriter) {
                if (round == MOST_ROUNDS) {
                    throw new KeyRefusedException(
                            "somebody else keeps changing the copy: " + otherWriter.getMessage(), otherWriter);
                }
                continue;
            }
            result = new Result(written.origin, result.sentBytes + written.sentBytes, false);
            boolean hasChanged = hasChanged(source, key, file);
            // A mirror without deletes is an archive, which must have the last lines of a deleted log.
            if (file.isEmpty() || written.sharesSpace || !deletes) {
                pacing.forget(key);
            } else if (hasChanged || copy.isPresent()) {
                pacing.sent(PlainView.storedInfo(file.get()), written.keepsOldBytes);
            }
            if (!hasChanged || isLeftToFeed(file)) {
                break;
            }
        }
        return result;
    }

    /** Sends all of one key but its current copy, and remembers what that has done. */
    private final class History implements OlderVersions.Sender {
        private final String key;
        private final OlderVersions versions = new OlderVersions(site, names, guard, this);
        private boolean hasList;
        private boolean isObsolete;
        private long sentBytes;

        History(String key) {
            this.key = key;
        }

        /**
         * Returns the stamp for the current copy. The versions are read after the file, so they include each one that its copy replaces.
         */
        Optional<VersionStamp> send(Optional<FileSnapshot> file, Optional<Site.Entry> copy) throws IOException {
            OlderVersions.Result sent = versions.send(key, copy);
            hasList = sent.hasList();
            isObsolete = sent.isObsolete();
            sentBytes += sent.sentBytes();
            return file.map(FileSnapshot::info).map(sent::stampOf);
        }

        @Override
        public KeyState stateOf(String ofKey) throws IOException {
            try {
                return InnerBucket.require(source).stateOf(ofKey);
            } catch (UnavailableException lacksPageOfVersions) {
                throw new UnreadableException(lacksPageOfVersions);
            }
        }

        @Override
        public long send(String name, Optional<Site.Entry> copy, FileInfo version, VersionStamp stamp)
                throws IOException {
            FileSnapshot file;
            try {
                file = PlainView.ofVersion(site, source, version);
            } catch (NotFoundException removedMeanwhile) {
                throw new PreconditionFailedException("the version is gone", removedMeanwhile);
            }
            return write(name, copy, file, Optional.of(stamp), true).sentBytes;
        }
    }

    private Optional<VersionStamp> stampOfHold(FileSnapshot file) {
        return Optional.of(VersionStamp.of(file.info(), OptionalLong.empty(), false))
                .filter(stamp -> allowsHolds || !stamp.hold().equals(Hold.NONE));
    }

    private boolean isLeftToFeed(Optional<FileSnapshot> sent) throws IOException {
        return sent.isPresent() && Pacing.appliesTo(sent.get().info()) && guard.hasLastStep();
    }

    private void repair(Site.Entry copy, FileSnapshot file) throws IOException {
        if (!guard.hasWritten(copy.origin().orElseThrow())) {
            guard.requireRunning();
            site.repair(copy, () -> StoredContent.of(file).description());
        }
    }

    private boolean isInOrder(Optional<Site.Entry> copy, Optional<FileSnapshot> file, Optional<VersionStamp> stamp) {
        if (file.isEmpty() || copy.isEmpty()) {
            return file.isEmpty() && (copy.isEmpty() || !deletes);
        }
        FileInfo info = file.get().info();
        try {
            return isOfVersion(copy.get(), info)
                    && hasStamp(copy.get(), info, stamp)
                    && (!info.isEncrypted() || CopySeal.isCurrent(copy.get(), StoredContent.of(file.get()), keys));
        } catch (KeplerException lacksTableOfParts) {
            // The write fails in the same way, and decides what follows.
            return false;
        }
    }

    /**
     * A copy of an earlier release is not sent again for its id alone. Its file is the original, or one that a restore has made of it.
     *
     * @param copy has an origin
     */
    private boolean hasStamp(Site.Entry copy, FileInfo file, Optional<VersionStamp> wanted) {
        Origin origin = copy.origin().orElseThrow();
        if (wanted.isEmpty()) {
            return hasHoldOf(copy, file);
        } else if (!isExact) {
            return origin.stamp().isPresent() && hasHoldOf(copy, file);
        } else if (origin.stamp().isPresent()) {
            return origin.stamp().equals(wanted);
        }
        return wanted.get().isOrdinary()
                && (CopySeal.isOfVersion(origin, file)
                        || file.version().equals(VersionStamp.idFor(origin))
                        || StateDate.of(file, Instant.MIN).writer() == StateDate.Writer.MIRROR_RESTORE);
    }

    public static boolean hasHoldOf(Site.Entry copy, FileInfo file) {
        return copy.origin()
                .flatMap(Origin::hold)
                .orElse(Hold.NONE)
                .equals(file.notes().hold());
    }

    public static boolean isOfVersion(Site.Entry copy, FileInfo file) {
        return looksLike(copy, file) && CopySeal.isOfVersion(copy.origin().orElseThrow(), file);
    }

    /** Whether only the bytes can still tell the copy from the file. A restored file has another id than its original had. */
    public static boolean looksLike(Site.Entry copy, FileInfo file) {
        return copy.sizeBytes() == file.sizeBytes()
                && copy.origin()
                        .filter(origin -> Fingerprint.describeAlike(origin.fingerprint(), Fingerprint.of(file)))
                        .isPresent();
    }

    public static boolean hasChanged(Bucket source, String key, Optional<FileSnapshot> before) throws KeplerException {
        Function<FileInfo, List<Object>> state =
                file -> List.of(Fingerprint.of(file), file.notes().hold());
        return !source.find(key)
                .map(state)
                .equals(before.map(PlainView::storedInfo).map(state));
    }

    private Written delete(String key, Site.Entry copy) throws IOException {
        guard.requireNotNewer(copy);
        announcer.announceDeletes(List.of(key));
        guard.requireRunning();
        site.delete(copy.key(), copy.etag());
        return new Written(Optional.empty(), 0);
    }

    /** @param mayReuse whether to try a server-side copy of the bytes that the site has, as after an append or the rotation of a key */
    private Written write(
            String name, Optional<Site.Entry> copy, FileSnapshot file, Optional<VersionStamp> stamp, boolean mayReuse)
            throws IOException {
        FileInfo info = file.info();
        announcer.sending(info);
        Site.Content content;
        String sha256;
        try {
            content = inMemoryIfSmall(new Filtered(StoredContent.of(file), this::stoppable, this::stoppable));
            sha256 = CheckedStream.sha256(content);
        } catch (UnavailableException | NotFoundException lacksChunks) {
            throw new UnreadableException(lacksChunks);
        }
        if (copy.isPresent()) {
            if (looksLike(copy.get(), info)
                    && copy.get().origin().orElseThrow().sha256().equals(sha256)
                    && hasStamp(copy.get(), info, stamp)
                    && CopySeal.isCurrent(copy.get(), content, keys)) {
                repair(copy.get(), file);
                return new Written(copy.get().origin(), 0);
            }
            guard.requireNotNewer(copy.get());
        }
        Origin origin = CopySeal.sealed(
                new Origin(Fingerprint.of(info), sha256, dateOf(info, copy), guard.mark()).withStamp(stamp),
                name,
                content,
                keys);
        guard.requireUnpromoted();
        guard.requireRunning();
        names.add(name);
        if (mayReuse
                && (info.isEncrypted() || (stamp.isPresent() && info.sizeBytes() > SMALL_BYTES))
                && copy.isPresent()
                && hasBytes(copy.get(), info.sizeBytes(), sha256)
                && site.redescribe(copy.get(), origin, content.description())) {
            return new Written(Optional.of(origin), 0);
        } else if (copy.isPresent()) {
            // The pacing needs the answer for a plain file, and only that of an encrypted one costs a request.
            boolean asks = info.isEncrypted()
                    ? mayReuse && copy.get().sizeBytes() >= site.leastSharedBytes()
                    : Pacing.appliesTo(info);
            long sharedBytes = asks ? SharedPrefix.bytesOf(site, copy.get(), content) : 0;
            Optional<Site.Extension> extension =
                    mayReuse ? extend(copy.get(), sharedBytes, origin, content) : Optional.empty();
            if (extension.isEmpty()) {
                guard.requireRunning();
                site.put(name, origin, paced(content), copy.map(Site.Entry::etag));
            }
            return new Written(
                    Optional.of(origin),
                    extension.map(Site.Extension::sentBytes).orElse(info.sizeBytes()),
                    sharedBytes > 0,
                    extension.filter(Site.Extension::sharesSpace).isPresent());
        }
        site.putNew(name, origin, paced(content), () -> names.isApart(name));
        return new Written(Optional.of(origin), info.sizeBytes());
    }

    /** A file that a tool has brought back keeps the date of its original, unless it replaces the copy of a later state. */
    private Instant dateOf(FileInfo file, Optional<Site.Entry> replaced) throws IOException {
        Instant rebuiltBefore = StateDate.rebuiltBefore(
                sourceInfo,
                Instant.ofEpochMilli(link.clock().clusterMillis()),
                link.clock().wall());
        StateDate state = StateDate.of(file, rebuiltBefore);
        Instant ofState = state.time();
        Instant endOfWrite = ofState.plus(StateDate.USUAL_WRITE);
        Instant ofReplaced =
                replaced.flatMap(Site.Entry::origin).map(Origin::writtenAt).orElse(ofState);
        if (state.writer() == StateDate.Writer.MIRROR_RESTORE_TO_A_TIME
                && (ofState.isAfter(rebuiltBefore)
                        || ofReplaced.isAfter(ofState)
                        || (replaced.isEmpty() && mayHaveHadCopy(file.key())))) {
            // The user has chosen this state over the later ones that this bucket or the site has had.
            return file.modifiedAt();
        }
        return endOfWrite.isBefore(file.modifiedAt()) && endOfWrite.isAfter(ofReplaced)
                ? Times.max(ofState, ofReplaced)
                : file.modifiedAt();
    }

    private boolean mayHaveHadCopy(String key) throws IOException {
        String name = SiteKeys.ofCopy(key);
        try {
            if (!site.keepsVersions()) {
                // Such a server may lack the listing of versions.
                return true;
            }
            for (Site.Listing listing : site.listingsOf(name, true)) {
                if (listing.page(Optional.empty()).files().stream()
                        .anyMatch(version -> version.key().equals(name))) {
                    return true;
                }
            }
            return false;
        } catch (ForbiddenException mayNotListVersions) {
            return true;
        }
    }

    private Optional<Site.Extension> extend(Site.Entry copy, long sharedBytes, Origin origin, Site.Content content)
            throws IOException {
        guard.requireRunning();
        return sharedBytes < site.leastSharedBytes()
                ? Optional.empty()
                : site.extend(copy, sharedBytes, origin, paced(content));
    }

    private static boolean hasBytes(Site.Entry copy, long sizeBytes, String sha256) {
        return sizeBytes > 0
                && copy.sizeBytes() == sizeBytes
                && copy.origin().map(Origin::sha256).equals(Optional.of(sha256));
    }

    /** The cluster knows a file, and does not return its bytes. If that lasts, this file must not hold up the others. */
    private static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1;

        UnreadableException(KeplerException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private static Site.Content inMemoryIfSmall(Site.Content content) throws IOException {
        if (content.sizeBytes() > SMALL_BYTES) {
            return content;
        }
        try (InputStream bytes = content.stream(0, content.sizeBytes())) {
            return new BytesContent(bytes.readAllBytes(), content.description());
        }
    }

    private Site.Content paced(Site.Content content) {
        return new Filtered(content, link::paced, UnaryOperator.identity());
    }

    private record Filtered(
            Site.Content content, UnaryOperator<InputStream> ofStream, UnaryOperator<InputStream> ofPeek)
            implements Site.Content {
        @Override
        public long sizeBytes() {
            return content.sizeBytes();
        }

        @Override
        public Site.Description description() {
            return content.description();
        }

        @Override
        public InputStream stream(long offset, long length) throws IOException {
            return ofStream.apply(content.stream(offset, length));
        }

        @Override
        public InputStream peek(long offset, long length) throws IOException {
            return ofPeek.apply(content.peek(offset, length));
        }
    }

    /** The stream fails when the mirror is paused or removed. So a large file does not hold that up. */
    private InputStream stoppable(InputStream bytes) {
        return new FilterInputStream(bytes) {
            @Override
            public int read() throws IOException {
                guard.requireRunning();
                return in.read();
            }

            @Override
            public int read(byte[] into, int at, int most) throws IOException {
                guard.requireRunning();
                announcer.moved();
                return in.read(into, at, most);
            }
        };
    }
}

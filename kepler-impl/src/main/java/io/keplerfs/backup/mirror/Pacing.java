package io.keplerfs.backup.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.FileInfo;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.base.async.Times;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Decides how long a file that keeps changing waits for its next copy, at a target that keeps each copy in full. Only a large log
 * waits at all, which is a file whose last copies have each added bytes to the end of the one before. Thread-safe.
 *
 * <p>The interval between two copies grows with the bytes that the next copy repeats, and shrinks with its new bytes. The wait ends
 * early when the file is at rest, which means that it has paused twice as long as it recently did between two changes.
 */
public final class Pacing {
    /** It stays below {@link io.keplerfs.admin.FollowerStatus#LONG_LAG}, so a busy file raises no warning and no alert. */
    static final Duration LONGEST_WAIT = Duration.ofMinutes(4);

    /** After so many copies in a row that only add bytes, a file counts as a log. */
    static final int GROWTHS_OF_A_LOG = 2;

    /** A smaller log never waits, because the space of its copies is not worth the risk to its last lines. */
    private static final int LARGE_BYTES = 1 << 20;

    /** A file that has not changed for so long after its copy begins to count anew. */
    private static final Duration LONGEST_GAP = LONGEST_WAIT.multipliedBy(2);

    private static final Duration SHORTEST_REST = Duration.ofSeconds(5);

    /** So many repeated bytes add a second to the interval. */
    private static final long BYTES_PER_SECOND = 1024;

    /** Bounds the memory. A forgotten file is sent at its next change. */
    private static final int MOST_FILES = 10_000;

    private static final class BusyFile {
        long sentAtNanos;
        long sentBytes;
        Instant sentAt = Instant.EPOCH;
        String sentDataKey = "";
        int growths;
        String sentFingerprint = "";
        String sentEtag = "";
        Set<String> sentGrants = Set.of();
        String etag = "";
        long changedAtNanos;

        /** The longest pause between two changes since the last copy, and the same for the interval before it. */
        Duration pause = Duration.ZERO;

        Duration earlierPause = Duration.ZERO;

        /** An append keeps the data key, and a put draws a new one. */
        boolean mayGrowInto(FileInfo file) {
            return file.sizeBytes() > sentBytes && sentDataKey.equals(dataKeyOf(file));
        }

        void see(FileInfo file, long nowNanos) {
            if (!file.etag().equals(etag)) {
                Duration since = Duration.ofNanos(nowNanos - changedAtNanos);
                if (!etag.isEmpty() && since.compareTo(LONGEST_WAIT) < 0) {
                    pause = Times.max(pause, since);
                }
                etag = file.etag();
                changedAtNanos = nowNanos;
            }
        }
    }

    private final FollowClock clock;

    /** In the order of their last copies. */
    @GuardedBy("this")
    private final Map<String, BusyFile> files = new LinkedHashMap<>();

    public Pacing(FollowClock clock) {
        this.clock = clock;
    }

    public static boolean appliesTo(FileInfo file) {
        return file.sizeBytes() >= BYTES_PER_SECOND;
    }

    private static String dataKeyOf(FileInfo file) {
        return file.notes().pairs().getOrDefault(S3Notes.ENCRYPTION, "");
    }

    /**
     * Records that the site has got this version of a file that changes.
     *
     * @param keepsOldBytes whether it is known to begin with bytes of the copy before it. Of an encrypted file, the data key tells that
     */
    synchronized void sent(FileInfo file, boolean keepsOldBytes) {
        BusyFile known = files.remove(file.key());
        if (!appliesTo(file)) {
            return;
        }
        BusyFile busy = known == null ? new BusyFile() : known;
        if (keepsOldBytes || (file.isEncrypted() && busy.mayGrowInto(file))) {
            boolean isInARow = file.modifiedAt().isBefore(busy.sentAt.plus(LONGEST_GAP));
            busy.growths = isInARow ? Math.min(busy.growths + 1, GROWTHS_OF_A_LOG) : 1;
        } else if (!file.etag().equals(busy.sentEtag)) {
            busy.growths = 0;
        }
        busy.sentAt = clock.wall();
        busy.sentDataKey = dataKeyOf(file);
        busy.see(file, clock.nanoTime());
        busy.earlierPause = busy.pause;
        busy.pause = Duration.ZERO;
        busy.sentAtNanos = clock.nanoTime();
        busy.sentEtag = file.etag();
        busy.sentFingerprint = Fingerprint.of(file);
        busy.sentBytes = file.sizeBytes();
        busy.sentGrants = S3Notes.grantsIn(file.notes().pairs());
        files.put(file.key(), busy);
        if (files.size() > MOST_FILES) {
            files.remove(files.keySet().iterator().next());
        }
    }

    synchronized void forget(String key) {
        files.remove(key);
    }

    /** False if no version of this file would wait. That saves a look at it. */
    synchronized boolean mayDelay(String key) {
        BusyFile busy = files.get(key);
        return busy != null && !timeLeft(busy, busy.sentBytes).isZero();
    }

    /** How long the current version of a file should wait from now. A change of its grants, or of notes alone, never waits. */
    synchronized Duration delayOf(FileInfo file) {
        BusyFile busy = files.get(file.key());
        if (busy == null
                || !(busy.mayGrowInto(file) || busy.sentFingerprint.equals(Fingerprint.of(file)))
                || !busy.sentGrants.equals(S3Notes.grantsIn(file.notes().pairs()))) {
            return Duration.ZERO;
        }
        busy.see(file, clock.nanoTime());
        Duration rest = Times.max(
                SHORTEST_REST, Times.max(busy.pause, busy.earlierPause).multipliedBy(2));
        return Times.min(rest, timeLeft(busy, file.sizeBytes()));
    }

    private Duration timeLeft(BusyFile busy, long sizeBytes) {
        if (busy.sentBytes < LARGE_BYTES || busy.growths < GROWTHS_OF_A_LOG) {
            return Duration.ZERO;
        }
        long repeatedBytes = Math.min(sizeBytes, busy.sentBytes);
        long newBytes = sizeBytes - repeatedBytes;
        Duration interval = Times.min(LONGEST_WAIT, Duration.ofSeconds((repeatedBytes - newBytes) / BYTES_PER_SECOND));
        return Times.max(Duration.ZERO, interval.minusNanos(clock.nanoTime() - busy.sentAtNanos));
    }
}

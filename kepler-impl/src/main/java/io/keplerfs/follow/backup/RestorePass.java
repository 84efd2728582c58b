package io.keplerfs.follow.backup;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.follow.mirror.SiteKeys;
import io.keplerfs.text.Excerpt;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects what one pass of the restorer finds, in bounded memory. Used by one thread at a time. */
final class RestorePass {
    /** The {@link RestoreRecord} names each failed file, so that the mirror keeps its copy. */
    private static final int MOST_FAILED = 1000;

    /** If more files than this fail, and they are the majority, the cause is not in the files. */
    private static final int FEW_FAILED = 10;

    private static final int NAMED_IN_HEALTH = 5;
    private static final Logger log = LoggerFactory.getLogger(RestorePass.class);

    /** The reason by key. A missing copy counts too, because a target can wrongly answer that it has none. */
    private final Map<String, String> failed = new TreeMap<>();

    /** The first files whose copies are in doubt. */
    private final List<Finding> doubtful = new ArrayList<>();

    private final List<String> ofBackup = new ArrayList<>();
    private long doubtfulFiles;
    private long files;
    private long bytes;
    private boolean hasTooManyFailures;
    private Optional<Instant> completeAt = Optional.empty();

    void add(Finding finding) {
        if (!finding.outcome().needsALook()) {
            files++;
            bytes += finding.sizeBytes();
        } else if (finding.ofBackup() || finding.key().equals(SiteKeys.CLAIM)) {
            ofBackup.add(finding.detail());
        } else if (finding.outcome() != Outcome.FAILED && finding.outcome() != Outcome.MISSING) {
            if (++doubtfulFiles <= MOST_FAILED) {
                doubtful.add(finding);
            }
        } else if (failed.size() < MOST_FAILED) {
            failed.put(finding.key(), finding.detail());
        } else {
            hasTooManyFailures = true;
        }
    }

    void end(Report report) {
        completeAt = report.completeAt();
    }

    /**
     * An earlier pass has restored such a file, and only the second look at its copy has failed.
     *
     * @param mayBeOutdated the keys whose present file may come from another target
     */
    void forgetFailuresOfPresentFiles(Bucket bucket, Predicate<String> mayBeOutdated) throws KeplerException {
        for (String key : failedKeys()) {
            if (!mayBeOutdated.test(key) && bucket.exists(key)) {
                failed.remove(key);
                files++;
            }
        }
    }

    Set<String> failedKeys() {
        return Set.copyOf(failed.keySet());
    }

    Optional<Instant> completeAt() {
        return completeAt;
    }

    String progress() {
        return String.format(Locale.ROOT, "%d files and %.1f MB", files, bytes / 1e6);
    }

    /** Says why the cluster must not serve with so many files missing, as without the key that encrypts them. */
    Optional<String> reasonToWait() {
        return failed.entrySet().stream()
                .findFirst()
                .filter(any -> hasTooManyFailures || (failed.size() > FEW_FAILED && failed.size() > files))
                .map(first -> (hasTooManyFailures ? "more than " : "") + failed.size() + " files have failed, such as '"
                        + Excerpt.of(first.getKey()) + "': " + first.getValue());
    }

    /**
     * Returns the sentences for health. The {@link RestoreRecord} makes the one on the failed files that are missing.
     *
     * @param hasBase whether another target has filled the bucket before
     */
    List<String> gaps(String subject, boolean hasBase) {
        List<String> gaps = new ArrayList<>();
        if (hasBase && !failed.isEmpty()) {
            gaps.add("the restore of " + subject + " has failed for " + some(failed.size(), failed.keySet().stream())
                    + ", which may be outdated. The target keeps their copies at least as old versions");
        }
        if (doubtfulFiles > 0) {
            gaps.add("the restore of " + subject + " has found a doubtful copy of "
                    + some(doubtfulFiles, doubtful.stream().map(Finding::key)));
        }
        ofBackup.stream()
                .findFirst()
                .ifPresent(why -> gaps.add("the restore of " + subject + " may lack files: " + why));
        return gaps;
    }

    static String some(long count, Stream<String> keys) {
        return count
                + (count == 1 ? " file (" : " files (")
                + keys.limit(NAMED_IN_HEALTH).map(Excerpt::of).collect(Collectors.joining(", "))
                + (count > NAMED_IN_HEALTH ? ", ...)" : ")");
    }

    void logGaps(String subject) {
        failed.forEach((key, why) -> log.error("'{}' of {} is not restored: {}", Excerpt.of(key), subject, why));
        doubtful.forEach(
                file -> log.error("'{}' of {} needs a look: {}", Excerpt.of(file.key()), subject, file.detail()));
        ofBackup.forEach(why -> log.error("the restore of {} may lack files: {}", subject, why));
    }
}

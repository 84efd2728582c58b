package io.keplerfs.backup.cluster;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.restore.SiteCopy.Layer;
import io.keplerfs.text.Excerpt;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores one bucket from one target, and fails unless it has got every file. Only an operator can give files up, with the token that
 * names them. No answer of a target does that, because a target can also be wrong in saying that it has no such file.
 *
 * @param subject names the bucket and the target
 * @param isOwn whether it is the backup of this cluster, which nobody writes during the restore
 * @param tokens the setting {@code restore-without}
 * @param lastProblem why the attempt before has stopped
 * @param progress runs after each file, on one thread at a time
 */
record WholeRestore(
        SiteCopy copy,
        String subject,
        Layer layer,
        boolean isOwn,
        List<String> tokens,
        String lastProblem,
        Consumer<Supplier<String>> progress) {
    private static final Logger log = LoggerFactory.getLogger(WholeRestore.class);

    /** @throws IncompleteRestoreException if files are lacking that are not given up */
    RestorePass run() throws IOException {
        Set<String> givenUp = new HashSet<>();
        RestorePass pass = pass(givenUp);
        while (!pass.isWhole()) {
            requireGivenUp(pass);
            // The next pass brings what is left of these files, and may find further gaps.
            givenUp.addAll(pass.keysOfGaps());
            pass = pass(givenUp);
        }
        return pass;
    }

    private void requireGivenUp(RestorePass pass) throws IOException {
        // With the date of the backup in it, a token that stays in the settings gives up nothing at a later restore.
        String token = pass.token(subject + (isOwn ? " " + dateOf(pass) : ""));
        boolean isGivenUp = tokens.contains(token);
        for (Finding gap : isGivenUp || !lastProblem.contains(token) ? pass.firstGaps() : List.<Finding>of()) {
            log.warn(
                    "'{}' of {} is {}: {}",
                    Excerpt.of(gap.key()),
                    subject,
                    isGivenUp ? "given up" : "not restored",
                    gap.detail());
        }
        if (!isGivenUp) {
            throw new IncompleteRestoreException("in " + subject + ", " + pass.describeGaps(), token);
        }
    }

    /** A backup without an index has no date, so the creation of its bucket tells it from a later one. */
    private Optional<Instant> dateOf(RestorePass pass) throws IOException {
        return pass.completeAt().isPresent() ? pass.completeAt() : copy.owner().map(BucketInfo::createdAt);
    }

    private RestorePass pass(Set<String> givenUp) throws IOException {
        RestorePass pass = new RestorePass(!tokens.isEmpty());
        AtomicReference<String> counted = new AtomicReference<>("0 files");
        SiteCopy watched = copy.withProgress(
                now -> counted.set(now.files() + String.format(Locale.ROOT, " and %.1f MB", now.movedBytes() / 1e6)));
        Consumer<Finding> listener = finding -> {
            pass.add(finding);
            progress.accept(() -> "restoring " + subject + ": " + counted.get() + " so far");
        };
        pass.end(watched.restoreExactly(new SiteCopy.Terms(layer, givenUp), isOwn, listener, log::warn));
        return pass;
    }
}

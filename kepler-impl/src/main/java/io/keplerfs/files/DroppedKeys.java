package io.keplerfs.files;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.encryption.KeyAgreement;
import io.keplerfs.base.encryption.KeyFingerprints;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.text.Escapes;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out whether files still need a key that a reload has dropped, and warns until they do not. Confined to the loop. */
final class DroppedKeys {
    /** A search that takes longer warns before it has a result, because the operator may be about to destroy the key. */
    private static final Duration WARN_AFTER = Duration.ofSeconds(5);

    /** A search may list all files. */
    private static final Duration AGAIN_AFTER = Duration.ofMinutes(5);

    private static final Logger log = LoggerFactory.getLogger(DroppedKeys.class);

    private final Loop loop;
    private final WrappingKeys keys;

    /** The dropped keys as people see them, each with its name. */
    private final Map<String, String> nameByKey = new TreeMap<>();

    private KeyFingerprints before;
    private long searches;
    private volatile Optional<String> problem = Optional.empty();

    /** Finds a file that needs a key of one of these names, and that this node cannot read. */
    @FunctionalInterface
    interface Search {
        CompletableFuture<Optional<String>> unreadable(Set<String> names);
    }

    DroppedKeys(Loop loop, WrappingKeys keys) {
        this.loop = loop;
        this.keys = keys;
        this.before = keys.fingerprints();
    }

    /** Thread-safe. */
    Optional<String> problem() {
        return problem;
    }

    /** Is told that this node has loaded other keys. */
    void keysChanged(Search files) {
        KeyFingerprints now = keys.fingerprints();
        before.byName()
                .forEach((name, all) -> all.forEach(key -> nameByKey.put(KeyAgreement.describe(name, key), name)));
        now.byName().forEach((name, all) -> all.forEach(key -> nameByKey.remove(KeyAgreement.describe(name, key))));
        before = now;
        problem = Optional.empty();
        search(files, ++searches);
    }

    private void search(Search files, long number) {
        if (number != searches || nameByKey.isEmpty()) {
            return;
        }
        String dropped = "a reload has dropped the encryption key " + String.join(" and ", nameByKey.keySet());
        Loop.Timer slow = loop.schedule(WARN_AFTER, () -> warnOfUnknown(number, dropped, "it is looking through them"));
        loop.when(files.unreadable(Set.copyOf(nameByKey.values())), (found, failure) -> {
            slow.cancel();
            if (number != searches) {
                return;
            } else if (found == null) {
                warnOfUnknown(number, dropped, String.valueOf(failure == null ? null : failure.getMessage()));
                loop.schedule(AGAIN_AFTER, () -> search(files, number));
            } else if (found.isPresent()) {
                // Every access key may read the problem, so only the log names a file.
                problem = Optional.of(
                        dropped
                                + ", and files still need it. Put the key back at once, and remove it only when 'kepler rewrap' says so");
                log.error("{}. One of them is {}", problem.get(), Escapes.visible(found.get()));
                loop.schedule(AGAIN_AFTER, () -> search(files, number));
            } else {
                log.info("{}. No file needs it, but backups from before may", dropped);
                nameByKey.clear();
                problem = Optional.empty();
            }
        });
    }

    private void warnOfUnknown(long number, String dropped, String reason) {
        if (number == searches && problem.isEmpty()) {
            problem = Optional.of(
                    dropped + ". Keep a copy, because this node does not know yet whether files need it: " + reason);
            log.warn("{}", problem.get());
        }
    }
}

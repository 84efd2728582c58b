package io.keplerfs.admin;

import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Rotates the keys of encrypted files. Each file has a data key of its own, which a named key of the nodes wraps. Wrapping it anew changes
 * a note of the file, and neither its bytes nor its version. Thread-safe.
 */
public interface DataKeys {
    /** How often {@link #rewrap} goes through the cluster at most. */
    int MOST_PASSES = 3;

    /**
     * What was found. Files with a key of an S3 client (SSE-C) do not count. Nor do the encrypted files that a mirror has sent to
     * this cluster, which keep the keys of their source, unless that is an old key of this cluster too.
     *
     * @param current data keys that the first key of their name had wrapped already
     * @param rewrapped those that it wraps now
     * @param left those that an old key still wraps: of open uploads, of conflicts, of such copies, and of files that changed meanwhile. A node
     *     also counts as one if it has another first key, is unreachable, or has a running put or a pending fast
     *     write under an old key
     * @param unreadable those that no key of the node unwraps
     * @param examples names up to {@value #MOST_EXAMPLES} of the last two kinds, for people
     */
    record Counts(long current, long rewrapped, long left, long unreadable, List<String> examples) {
        /** The most {@link #examples}. */
        public static final int MOST_EXAMPLES = 10;

        /** Nothing was found. */
        public static final Counts NONE = new Counts(0, 0, 0, 0, List.of());

        public Counts {
            examples = examples.stream().distinct().limit(MOST_EXAMPLES).toList();
        }

        /** The sums of both. */
        public Counts plus(Counts other) {
            return new Counts(
                    current + other.current,
                    rewrapped + other.rewrapped,
                    left + other.left,
                    unreadable + other.unreadable,
                    Stream.concat(examples.stream(), other.examples.stream()).toList());
        }
    }

    /**
     * One key of the node that ran the pass.
     *
     * @param fingerprint tells keys apart, and reveals nothing of them. Logs and status show the same one
     * @param position among the keys of its name, from 1
     * @param wraps whether it wraps new data keys. That is the first key, unless other nodes lack it
     * @param dataKeys how many were found under it, or were put under it
     */
    record Key(String name, String fingerprint, int position, boolean wraps, long dataKeys) {
        private Key plus(List<Key> earlier) {
            long before = earlier.stream()
                    .filter(key -> key.name.equals(name) && key.fingerprint.equals(fingerprint))
                    .findFirst()
                    .map(Key::dataKeys)
                    .orElse(0L);
            return new Key(name, fingerprint, position, wraps, dataKeys + before);
        }
    }

    /**
     * One step of a pass through the cluster.
     *
     * @param next the cursor of the next step. Empty after the last
     * @param keys all keys of the node, with the data keys of this step
     */
    record Step(Counts counts, Optional<String> next, List<Key> keys) {
        public Step {
            keys = List.copyOf(keys);
        }
    }

    /**
     * The result of {@link #rewrap}.
     *
     * @param rewrapped the data keys that all passes have wrapped anew
     * @param last what the last pass has found
     * @param keys by name and position, with the data keys of the last pass
     */
    record Report(long rewrapped, Counts last, List<Key> keys) {
        public Report {
            keys = List.copyOf(keys);
        }

        /** The keys that no file needs. Check that the key that you want to retire is among them: it is not while it comes first. */
        public List<Key> keysThatCanGo() {
            return keys.stream()
                    .filter(key -> oldKeysCanGo() && key.position > 1)
                    .toList();
        }

        /**
         * Whether the last pass has found every data key under the first key of its name. The keys after the first can then go, see
         * {@link #keysThatCanGo}. Backups and versions at a mirror from before still need them.
         */
        public boolean oldKeysCanGo() {
            return last.rewrapped + last.left + last.unreadable == 0;
        }
    }

    /**
     * Wraps the data keys of all versions in all buckets with the first key of their name. Blocks until then. It goes through the cluster
     * again if it has changed anything, to find what was copied or written meanwhile. It can be repeated safely.
     *
     * @param progress is told the sums of the running pass after each step
     */
    default Report rewrap(Consumer<Counts> progress) throws KeplerException {
        long rewrapped = 0;
        for (int pass = 1; ; pass++) {
            Counts found = Counts.NONE;
            List<Key> keys = List.of();
            Optional<String> cursor = Optional.empty();
            do {
                Step step =
                        Waiting.forResult(Waiting.withoutCallbackExecutor(this).rewrapStepAsync(cursor));
                found = found.plus(step.counts);
                List<Key> earlier = keys;
                keys = step.keys.isEmpty()
                        ? earlier
                        : step.keys.stream().map(key -> key.plus(earlier)).toList();
                cursor = step.next;
                progress.accept(found);
            } while (cursor.isPresent());
            rewrapped += found.rewrapped;
            if (found.rewrapped == 0 || pass == MOST_PASSES) {
                return new Report(rewrapped, found, keys);
            }
        }
    }

    /**
     * Does one step of a pass, for up to a thousand versions. The first step has the nodes load their keys again.
     *
     * @param cursor {@link Step#next} of the step before, also from another node. Empty to begin
     * @return fails with {@link io.keplerfs.PreconditionFailedException} if this node has other keys than those with which the pass began
     */
    CompletableFuture<Step> rewrapStepAsync(Optional<String> cursor);
}

package io.keplerfs.sim.whole;

import io.keplerfs.FileInfo;
import io.keplerfs.sim.whole.KeyHistory.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records the writes of all files, and tells what a read may return: any write that may have happened, unless it had ended before an
 * acknowledged one began that ended before the read.
 */
final class FileLedger {
    record Name(String bucket, String key) {
        @Override
        public String toString() {
            return bucket + "/" + key;
        }
    }

    /** A put or a delete. */
    static final class Write {
        final Name name;
        final WholeNode through;
        final String how;
        /** Null for a delete. */
        final byte @Nullable [] content;

        final long beganNanos;
        /** From when every read must see it, or a later write. */
        long visibleNanos = Long.MAX_VALUE;

        Result result = Result.OPEN;

        @Nullable
        FileInfo receipt;
        /** Whether it must stay as a version when it is replaced. */
        boolean isKept;

        private Write(Name name, WholeNode through, String how, byte @Nullable [] content, long beganNanos) {
            this.name = name;
            this.through = through;
            this.how = how;
            this.content = content;
            this.beganNanos = beganNanos;
        }

        @Override
        public String toString() {
            return "%s of %s through %s at %.3f s, %d bytes: %s"
                    .formatted(
                            how, name, through.name(), beganNanos / 1e9, content == null ? 0 : content.length, result);
        }
    }

    private final Map<Name, List<Write>> files = new LinkedHashMap<>();

    Write begin(Name name, WholeNode through, String how, byte @Nullable [] content, long nowNanos) {
        Write write = new Write(name, through, how, content, nowNanos);
        files.computeIfAbsent(name, first -> new ArrayList<>()).add(write);
        return write;
    }

    List<Name> names() {
        return List.copyOf(files.keySet());
    }

    List<Write> writes(Predicate<Write> which) {
        return files.values().stream().flatMap(List::stream).filter(which).toList();
    }

    boolean has(Name name) {
        return files.containsKey(name);
    }

    void forget(Name name) {
        files.remove(name);
    }

    /** @param found null if the read found no file */
    boolean allows(Name name, long readBeganNanos, byte @Nullable [] found) {
        Optional<Long> newest = writesOf(name).stream()
                .filter(write -> write.visibleNanos < readBeganNanos)
                .map(write -> write.beganNanos)
                .max(Long::compare);
        return (found == null && newest.isEmpty())
                || writesOf(name).stream()
                        .filter(write -> write.result != Result.NOTHING && write.visibleNanos >= newest.orElse(0L))
                        .anyMatch(write -> Arrays.equals(write.content, found));
    }

    /** The last few writes of a file. */
    String describe(Name name) {
        List<Write> all = writesOf(name);
        return all.subList(Math.max(0, all.size() - 4), all.size()).toString();
    }

    private List<Write> writesOf(Name name) {
        return files.getOrDefault(name, List.of());
    }
}

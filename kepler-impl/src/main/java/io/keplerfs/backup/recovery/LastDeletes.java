package io.keplerfs.backup.recovery;

import io.keplerfs.base.async.Times;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds a time to which a restore brings deleted files back. It lists the versions twice, and keeps none of them.
 *
 * <p>The best time is just before the deletes that have followed the last write. If an application wrote on while its files were deleted,
 * few are left by then. So the time before the first delete is named too, if it has more files.
 */
@NullMarked
public final class LastDeletes {
    /** One copy or delete marker, with the time at which the target has stored it. */
    public record Version(String key, Instant arrivedAt, boolean marker) {}

    /** Takes versions. */
    public interface Visitor {
        void visit(Version version);
    }

    /** Lists the versions of the selected files. Those of a key come together, the newest first. */
    public interface Versions {
        void each(Visitor visitor) throws IOException;
    }

    private final Versions versions;
    private Instant lastWrite = Instant.MIN;
    private Instant firstDelete = Instant.MAX;
    private Instant deleteAfterLastWrite = Instant.MAX;

    private LastDeletes(Versions versions) {
        this.versions = versions;
    }

    /**
     * Returns a sentence without its full stop. Empty if the target keeps no copy of a deleted file.
     *
     * @param until later versions do not count
     * @param onlyAfterLastWrite whether earlier deletes are no reason for an advice
     */
    public static Optional<String> howToUndo(Versions versions, Instant until, boolean onlyAfterLastWrite)
            throws IOException {
        return new LastDeletes(visitor -> versions.each(version -> {
                    if (!version.arrivedAt().isAfter(until)) {
                        visitor.visit(version);
                    }
                }))
                .advice(onlyAfterLastWrite);
    }

    private Optional<String> advice(boolean onlyAfterLastWrite) throws IOException {
        Returning first = findFirstDelete();
        if (firstDelete.equals(Instant.MAX) || lastWrite.equals(Instant.MIN)) {
            return Optional.empty();
        }
        Returning last = new Returning(lastWrite);
        versions.each(version -> {
            first.visit(version);
            last.visit(version);
            if (version.marker() && version.arrivedAt().isAfter(lastWrite)) {
                deleteAfterLastWrite = Times.min(deleteAfterLastWrite, version.arrivedAt());
            }
        });
        String ofFirst = option(justBefore(firstDelete), first.files) + ", as before the first delete";
        if (last.files == 0) {
            return Optional.of(ofFirst).filter(any -> first.files > 0 && !onlyAfterLastWrite);
        }
        String ofLast = option(justBefore(deleteAfterLastWrite), last.files) + ", as after the last write";
        return Optional.of(first.files > last.files ? ofFirst + ". " + ofLast : ofLast);
    }

    /** Also finds the last write. */
    private Returning findFirstDelete() throws IOException {
        versions.each(new Visitor() {
            private String key = "";
            private Instant deletedAt = Instant.MAX;

            @Override
            public void visit(Version version) {
                if (!version.key().equals(key)) {
                    key = version.key();
                    deletedAt = version.marker() ? version.arrivedAt() : Instant.MAX;
                }
                if (!version.marker()) {
                    lastWrite = Times.max(lastWrite, version.arrivedAt());
                    firstDelete = Times.min(firstDelete, deletedAt);
                }
            }
        });
        return new Returning(justBefore(firstDelete));
    }

    /** A time of whole seconds would include that second. */
    private static Instant justBefore(Instant delete) {
        return delete.minus(1, ChronoUnit.MICROS);
    }

    private static String option(Instant time, long files) {
        return "--to " + time + " brings back " + files + (files == 1 ? " file" : " files");
    }

    /** Counts the files that are deleted now, and were there at a time. */
    private static final class Returning implements Visitor {
        private final Instant time;
        private String key = "";
        private boolean isOpen;
        private long files;

        Returning(Instant time) {
            this.time = time;
        }

        @Override
        public void visit(Version version) {
            if (!version.key().equals(key)) {
                key = version.key();
                isOpen = version.marker();
            }
            if (isOpen && !version.arrivedAt().isAfter(time)) {
                isOpen = false;
                files += version.marker() ? 0 : 1;
            }
        }
    }
}

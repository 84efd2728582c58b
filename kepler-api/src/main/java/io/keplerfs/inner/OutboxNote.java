package io.keplerfs.inner;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Marks an upload that belongs to the table of an outbox. Only that table tells whether it is needed, so no age ends it. */
@NullMarked
public final class OutboxNote {
    /** Its value stands for the table. The file of the upload does not get this note. */
    public static final String NAME = "kepler.outbox";

    /** A file in a bucket with a trash gets this note instead. It has the version of its file, so that it means nothing on a copy. */
    private static final String PUT_AT = "kepler.outbox-put";

    private static final Pattern PUT_AT_TEXT = Pattern.compile("([0-9a-f]{32}) ([0-9]{1,15}) ([0-9]{1,15})");

    /**
     * When the application has put a file into the outbox. The file appears any time later, so an erasure cannot judge it by its own times.
     *
     * @param clusterMillis the time of the cluster, in milliseconds since 1970
     */
    public record PutTime(Instant date, long clusterMillis) {
        public Notes addTo(Notes notes, VersionId file) {
            return notes.with(PUT_AT, file + " " + date.toEpochMilli() + " " + clusterMillis);
        }
    }

    private OutboxNote() {}

    /** Empty for any other file. A node of an earlier release leaves the note of the upload on the file, which tells no time. */
    public static Optional<PutTime> putTimeOf(FileInfo file) {
        Matcher note = PUT_AT_TEXT.matcher(file.notes().pairs().getOrDefault(PUT_AT, ""));
        return note.matches() && note.group(1).equals(file.etag())
                ? Optional.of(
                        new PutTime(Instant.ofEpochMilli(Long.parseLong(note.group(2))), Long.parseLong(note.group(3))))
                : Optional.empty();
    }

    /** A node of an earlier release leaves the note on the file, from which an ordinary upload can inherit it. */
    public static Optional<String> tableOf(PartUploadInfo upload) {
        return Optional.ofNullable(upload.notes().pairs().get(NAME))
                .filter(table -> upload.expiresAt().isEmpty());
    }
}

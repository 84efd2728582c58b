package io.keplerfs.inner;

import io.keplerfs.PartUploadInfo;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Marks an upload that belongs to the table of an outbox. Only that table tells whether it is needed, so no age ends it. */
@NullMarked
public final class OutboxNote {
    /** Its value stands for the table. The file of the upload does not get this note. */
    public static final String NAME = "kepler.outbox";

    private OutboxNote() {}

    /** A node of an earlier release leaves the note on the file, from which an ordinary upload can inherit it. */
    public static Optional<String> tableOf(PartUploadInfo upload) {
        return Optional.ofNullable(upload.notes().pairs().get(NAME))
                .filter(table -> upload.expiresAt().isEmpty());
    }
}

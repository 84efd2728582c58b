package io.keplerfs.files.write;

import com.google.common.collect.Maps;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.inner.AppendDescription;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/** Makes the options with which this node stores and commits an append. */
final class AppendOptions {
    private AppendOptions() {}

    /**
     * The options and the condition of one attempt.
     *
     * @param asked with the id of the write, and with its last notes
     */
    static PutTarget after(Optional<StoredVersion> base, PutTarget target, PutOptions asked) {
        VersionId id = asked.version().orElseThrow();
        PutOptions options = Parts.plain(asked);
        options = asked.isRetry() ? options.retryOf(id) : options.withVersion(id);
        WriteCondition ifStill = target.condition().ifStill(base);
        return target.continuing(base.map(StoredVersion::fileId).orElse(VersionId.NONE))
                .with(ifStill)
                .with(describe(ifStill.addTokenTo(options), base, target.register(), asked));
    }

    /** The result has the old data key in its notes, which tells {@link FileEncryption} how to encrypt. Stored bytes inherit nothing. */
    static PutOptions describe(PutOptions options, Optional<StoredVersion> base, RegisterKey key, PutOptions asked) {
        if (asked.storedBytes()) {
            // The tag of encrypted bytes is that of their part.
            Notes notes = FileEncryption.hasKey(asked.notes()) ? asked.notes().withTag("") : asked.notes();
            PutOptions stored = options.withStoredBytes()
                    .withContentType(asked.contentType())
                    .withMetadata(asked.metadata())
                    .withNotes(notes);
            return asked.notesAtEnd().map(stored::withNotesAtEnd).orElse(stored);
        }
        Optional<FileInfo> old = base.map(version -> version.info(key));
        Notes added = asked.keepsAttributes() && old.isPresent() ? withoutAttributes(asked.notes()) : asked.notes();
        return AppendDescription.describe(options.withInheritance(), old, key.key(), asked)
                .withNotes(AppendDescription.notes(old, added));
    }

    private static Notes withoutAttributes(Notes notes) {
        return new Notes(
                notes.tag(),
                Maps.filterKeys(notes.pairs(), name -> !AttributeNotes.OF_FILE.contains(name)),
                notes.hold());
    }
}

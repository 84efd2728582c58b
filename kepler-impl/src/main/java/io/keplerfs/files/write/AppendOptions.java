package io.keplerfs.files.write;

import com.google.common.collect.Maps;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.files.commit.WriteCondition;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.ClientDigests;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Says what the version of an append keeps of the one that it extends, and under which condition it is committed. */
final class AppendOptions {
    private AppendOptions() {}

    /**
     * The options of one attempt.
     *
     * @param asked with the id of the write, and with its last notes
     * @param knowsStates whether the commit may use {@link WriteCondition#stateOf}
     */
    static PutOptions after(Optional<StoredVersion> base, String key, PutOptions asked, boolean knowsStates) {
        VersionId id = asked.version().orElseThrow();
        PutOptions options = Parts.plain(asked);
        options = asked.isRetry() ? options.retryOf(id) : options.withVersion(id);
        return describe(WriteCondition.of(asked).ifStill(base, knowsStates).addTo(options), base, key, asked);
    }

    /** The result has the old data key in its notes, which tells {@link FileEncryption} how to encrypt. Stored bytes inherit nothing. */
    static PutOptions describe(PutOptions options, Optional<StoredVersion> base, String key, PutOptions asked) {
        if (asked.storedBytes()) {
            // The tag of encrypted bytes is that of their part.
            Notes notes = FileEncryption.hasKey(asked.notes()) ? asked.notes().withTag("") : asked.notes();
            return options.withStoredBytes()
                    .withContentType(asked.contentType())
                    .withMetadata(asked.metadata())
                    .withNotes(notes);
        }
        Optional<Manifest> old = base.map(StoredVersion::manifest);
        Map<String, String> notes = new HashMap<>(
                Maps.filterKeys(old.map(Manifest::notes).orElse(Notes.NONE).pairs(), AttributeNotes::outlivesChange));
        notes.putAll(Maps.filterKeys(asked.notes().pairs(), name -> !S3Notes.OF_STORED_BYTES.contains(name)));
        PutOptions described = options.withInheritance()
                .withMetadata(
                        ClientDigests.removedFrom(old.map(Manifest::metadata).orElse(Map.of())))
                .withMetadata(asked.metadata())
                .withNotes(new Notes(asked.notes().tag(), notes, asked.notes().hold()));
        return Stream.concat(Stream.of(asked.contentType()), old.map(Manifest::contentType).stream())
                .filter(type -> !type.equals(FileInfo.DEFAULT_CONTENT_TYPE))
                .findFirst()
                .map(described::withContentType)
                .orElseGet(() -> described.withContentTypeOf(key));
    }
}

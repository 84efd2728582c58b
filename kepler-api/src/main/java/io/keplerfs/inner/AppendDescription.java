package io.keplerfs.inner;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.ClientDigests;
import io.keplerfs.text.S3Notes;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Says what the version of an append keeps of the one that it extends, whether a node or a client joins the two. */
public final class AppendDescription {
    private AppendDescription() {}

    /** Adds the content type and the metadata. */
    public static PutOptions describe(PutOptions options, Optional<FileInfo> base, String key, PutOptions asked) {
        PutOptions described = options.withMetadata(
                        ClientDigests.removedFrom(base.map(FileInfo::metadata).orElse(Map.of())))
                .withMetadata(asked.metadata());
        return Stream.concat(Stream.of(asked.contentType()), base.map(FileInfo::contentType).stream())
                .filter(type -> !type.equals(FileInfo.DEFAULT_CONTENT_TYPE))
                .findFirst()
                .map(described::withContentType)
                .orElseGet(() -> described.withContentTypeOf(key));
    }

    /** The result has the old data key, which tells the node how to encrypt. */
    public static Notes notes(Optional<FileInfo> base, Notes asked) {
        Map<String, String> notes =
                new HashMap<>(base.map(FileInfo::notes).orElse(Notes.NONE).pairs());
        notes.keySet().removeIf(note -> !AttributeNotes.outlivesChange(note));
        asked.pairs().forEach((note, value) -> {
            if (!S3Notes.OF_STORED_BYTES.contains(note)) {
                notes.put(note, value);
            }
        });
        return new Notes(asked.tag(), notes, asked.hold());
    }
}

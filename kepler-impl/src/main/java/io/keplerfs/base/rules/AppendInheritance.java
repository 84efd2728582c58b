package io.keplerfs.base.rules;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.text.S3Notes;
import java.util.Collections;

/** Tells a mirror or a rebuild whether it may append in place of a put. An append inherits the type, metadata and notes that its options lack. */
public final class AppendInheritance {
    private AppendInheritance() {}

    /** Whether an append of content to this file describes the new version as a put with the same options would. */
    public static boolean changesNothing(FileInfo present, PutOptions options) {
        String type = options.contentType();
        boolean keepsType = !type.equals(FileInfo.DEFAULT_CONTENT_TYPE)
                || (type.equals(present.contentType())
                        && type.equals(PutOptions.defaults()
                                .withContentTypeOf(present.key())
                                .contentType()));
        return keepsType
                && options.metadata().keySet().containsAll(present.metadata().keySet())
                && Collections.disjoint(options.notes().pairs().keySet(), S3Notes.OF_STORED_BYTES)
                && present.notes().pairs().keySet().stream()
                        .allMatch(name ->
                                options.notes().pairs().containsKey(name) || S3Notes.OF_STORED_BYTES.contains(name));
    }
}

package io.keplerfs.files.context;

import io.keplerfs.ProgressListener;
import io.keplerfs.PutOptions;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** What a put stores: bytes in memory, or a stream. */
public sealed interface PutContent {
    /** The thread of a blocking put, which reads the content itself. Null for an async put. */
    @Nullable
    CallerThread caller();

    record Bytes(byte[] array, @Nullable CallerThread caller) implements PutContent {
        /** A blocking caller may be interrupted and change its array while the commit goes on, so it gets a copy. */
        public byte[] toCommit() {
            return caller == null ? array : array.clone();
        }
    }

    record Stream(InputStream in, @Nullable CallerThread caller) implements PutContent {}

    /** Whether the put runs functions of the application, which may block as a stream does. */
    static boolean runsApplicationCode(PutOptions options) {
        return options.progress() != ProgressListener.NONE
                || options.notesAtEnd().isPresent();
    }
}

package io.keplerfs.nio.content;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.text.ReservedKeys;
import java.time.Instant;
import java.util.UUID;

/** Makes and removes the hidden files in which large drafts wait. */
record DraftFiles(Bucket bucket, Repeats repeats) {
    /** Begins a new draft for the file with this key, and removes abandoned ones. */
    PendingFile begin(String key) throws KeplerException {
        removeAbandoned();
        UUID id = new UUID(repeats.environment().random(), repeats.environment().random());
        return repeats.upload(bucket, ReservedKeys.draftOf(key, id), PutOptions.defaults());
    }

    private void removeAbandoned() throws KeplerException {
        Instant oldest = repeats.environment().now().minus(ReservedKeys.ABANDONED_AFTER);
        try {
            for (FileInfo file :
                    bucket.listPage(ListOptions.prefix(ReservedKeys.DRAFTS)).files()) {
                if (file.modifiedAt().isBefore(oldest)) {
                    remove(file);
                }
            }
        } catch (ForbiddenException denied) {
            // A policy hides some files from this caller, and so the drafts of others. Another writer or an expiry rule
            // removes them.
        }
    }

    /** Leaves neither an old version nor a delete marker. */
    void remove(FileInfo file) {
        try {
            if (file.versioned()) {
                bucket.versions().delete(file.key(), file.version(), DeleteOptions.defaults());
            } else {
                bucket.delete(file.key());
            }
        } catch (KeplerException abandoned) {
            // A later draft removes it.
        }
    }
}

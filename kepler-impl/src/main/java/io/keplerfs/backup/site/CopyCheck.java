package io.keplerfs.backup.site;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.PreconditionFailedException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Reads copies, and checks that they are as the mirror wrote them. Thread-safe. */
public final class CopyCheck {
    private CopyCheck() {}

    /** Does something with one copy. */
    public interface Use<T> {
        T of(Site.Entry copy) throws IOException;
    }

    /** If the mirror replaces the copy during its use, this takes the next one by the id of its version, which no mirror changes. */
    public static <T> T steadily(Site site, Site.Entry copy, Use<T> use) throws IOException {
        try {
            return use.of(copy);
        } catch (PreconditionFailedException changed) {
            if (copy.version().isPresent()) {
                throw changed;
            }
            try {
                return use.of(site.statPinned(copy.key()).orElseThrow(() -> changed));
            } catch (ForbiddenException mayNotReadVersions) {
                changed.addSuppressed(mayNotReadVersions);
                throw changed;
            }
        }
    }

    /** Reads the whole copy, and fails unless all is as the mirror wrote it. */
    public static void requireIntact(Site.Entry copy, Site.Content content) throws IOException {
        try (InputStream bytes = open(copy, content)) {
            bytes.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Opens the whole copy. The call or the stream fails with a CorruptFileException unless all is as the mirror wrote it. */
    public static InputStream open(Site.Entry copy, Site.Content content) throws IOException {
        if (copy.origin().isEmpty()) {
            return content.sizeBytes() == 0 ? InputStream.nullInputStream() : content.stream(0, content.sizeBytes());
        }
        requireDescription(copy, content);
        return CheckedStream.open(copy.key(), content, copy.origin().get().sha256());
    }

    /** Makes the checks that need neither the bytes nor a key. */
    public static void requireDescription(Site.Entry copy, Site.Content content) throws CorruptFileException {
        if (copy.origin().isEmpty()) {
            return;
        }
        Origin origin = copy.origin().get();
        if (!Fingerprint.describeAlike(origin.fingerprint(), Fingerprint.of(content.description()))) {
            throw new CorruptFileException(
                    "the copy of '" + copy.key() + "' has other notes, metadata or another type than the"
                            + " original had. A KeplerFS target shows all notes only to a key with the rights read, write and buckets");
        }
        CopySeal.checkWithoutKey(copy, content);
    }
}

package io.keplerfs.files.format;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.VersionId;

/**
 * The fields with which each stored version begins.
 *
 * <pre>
 * uuid version | u8 flags: 1 versioned, 2 has file, 4 has ordinal | [ uuid file ] | [ long ordinal ]
 * </pre>
 *
 * <p>The flags 2 and 4 need format level 7. Earlier releases read that byte as a boolean.
 */
record VersionHead(VersionId id, boolean versioned, VersionId file, long ordinal) {
    private static final int VERSIONED = 1;
    private static final int HAS_FILE = 2;
    private static final int HAS_ORDINAL = 4;

    static WireWriter write(WireWriter out, StoredVersion version) {
        VersionId file = version.manifest().file();
        boolean hasFile = !file.equals(VersionId.NONE);
        boolean hasOrdinal = version.ordinal() != Ordinals.NONE;
        out.version(version.id())
                .u8((version.versioned() ? VERSIONED : 0) | (hasFile ? HAS_FILE : 0) | (hasOrdinal ? HAS_ORDINAL : 0));
        if (hasFile) {
            out.version(file);
        }
        return hasOrdinal ? out.int64(version.ordinal()) : out;
    }

    /** @param write takes the place of an id of zeros */
    static VersionHead read(WireReader in, VersionId write) {
        VersionId id = in.version();
        int flags = in.u8();
        if (flags > (VERSIONED | HAS_FILE | HAS_ORDINAL)) {
            throw new MalformedMessageException("a version has the unknown flags " + flags);
        }
        return new VersionHead(
                id.equals(VersionId.NONE) ? write : id,
                (flags & VERSIONED) != 0,
                (flags & HAS_FILE) != 0 ? in.version() : VersionId.NONE,
                (flags & HAS_ORDINAL) != 0 ? in.int64() : Ordinals.NONE);
    }

    StoredVersion with(Manifest manifest) {
        return new StoredVersion(id, versioned, manifest.withFile(file), ordinal);
    }
}

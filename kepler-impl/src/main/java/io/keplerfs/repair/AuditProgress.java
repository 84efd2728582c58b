package io.keplerfs.repair;

import io.keplerfs.spi.RegisterKey;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * Records how far the {@link ManifestAudit} of this node has come, in its setting {@code audit}.
 *
 * <pre>
 * long started, ms since 1970 | long finished | bool running | bool has cursor | [ register cursor ]
 * long versions | long bytes | long found | long versions before | long bytes before
 * </pre>
 *
 * @param startedMillis start of the current round, or of the last one
 * @param finishedMillis end of the last complete round, 0 for never
 * @param running whether the round has not ended yet
 * @param cursor the last register that was checked, null at the start
 * @param versions number of files and conflicts checked
 * @param bytes their length
 * @param found number of chunks that lacked a reference or a copy
 * @param versionsBefore versions of the round before, an estimate for this one
 * @param bytesBefore bytes of the round before
 */
record AuditProgress(
        long startedMillis,
        long finishedMillis,
        boolean running,
        @Nullable RegisterKey cursor,
        long versions,
        long bytes,
        long found,
        long versionsBefore,
        long bytesBefore) {

    /** The state before the first round, which becomes due as if a round had started at this time. */
    static AuditProgress never(long startedMillis) {
        return new AuditProgress(startedMillis, 0, false, null, 0, 0, 0, 0, 0);
    }

    AuditProgress begin(long nowMillis) {
        return new AuditProgress(nowMillis, finishedMillis, true, null, 0, 0, 0, versions, bytes);
    }

    /** @param last register of the page, null on the last page */
    AuditProgress page(@Nullable RegisterKey last, int moreVersions, long moreBytes, int moreFound, long nowMillis) {
        boolean ended = last == null;
        return new AuditProgress(
                startedMillis,
                ended ? nowMillis : finishedMillis,
                !ended,
                last,
                versions + moreVersions,
                bytes + moreBytes,
                found + moreFound,
                versionsBefore,
                bytesBefore);
    }

    byte[] toBytes() {
        WireWriter out = new WireWriter()
                .int64(startedMillis)
                .int64(finishedMillis)
                .bool(running)
                .bool(cursor != null);
        if (cursor != null) {
            out.register(cursor);
        }
        return out.int64(versions)
                .int64(bytes)
                .int64(found)
                .int64(versionsBefore)
                .int64(bytesBefore)
                .toBytes();
    }

    static AuditProgress fromBytes(byte[] bytes) {
        WireReader in = new WireReader(bytes);
        AuditProgress progress = new AuditProgress(
                in.int64(),
                in.int64(),
                in.bool(),
                in.bool() ? in.register() : null,
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64());
        in.end();
        return progress;
    }
}

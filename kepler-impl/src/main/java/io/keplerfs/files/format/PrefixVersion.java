package io.keplerfs.files.format;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.VersionId;

/**
 * Stores a version of a log by reference to the next newer one, which has the same chunks and more bytes in its {@link InlineTail}. Without
 * that, each version would repeat the list of chunks and the tail.
 *
 * <pre>
 * {@link VersionHead} | 32 bytes SHA-256 of its tail | uint bytes of its tail | uint parts of its tail
 * bool same description, then {@link WriteTime}, or else the summary | bool same notes, or else the notes
 * </pre>
 */
final class PrefixVersion {

    private PrefixVersion() {}

    static boolean fits(StoredVersion version, History.Item newer) {
        Manifest own = version.manifest();
        return newer instanceof StoredVersion
                && newer.manifest().content() instanceof Manifest.Tailed longer
                && longer.chunks().equals(own.withoutTail().content())
                && newer.manifest().tailOffset() == own.tailOffset()
                && longer.tail().beginsWith(own.tail());
    }

    static WireWriter write(WireWriter out, StoredVersion version, Manifest newer) {
        Manifest own = version.manifest();
        InlineTail tail = own.tail();
        VersionHead.write(out, version);
        out.chunk(tail.hash()).uint(tail.sizeBytes()).uint(tail.parts().size());
        if (own.upload().equals(newer.upload())
                && own.fencingToken().equals(newer.fencingToken())
                && own.contentType().equals(newer.contentType())
                && own.metadata().equals(newer.metadata())) {
            own.written().writeTo(out.bool(true));
        } else {
            own.writeSummary(out.bool(false));
        }
        return own.notes().equals(newer.notes())
                ? out.bool(true)
                : HistoryFormat.writeNotes(out.bool(false), own.notes());
    }

    static StoredVersion read(WireReader in, Manifest newer) {
        if (newer.tail().isEmpty()) {
            throw new MalformedMessageException("a prefix version follows an item that has no tail");
        }
        VersionHead head = VersionHead.read(in, VersionId.NONE);
        Manifest cut = newer.withTail(newer.tail().prefix(in.chunk(), in.uint(), in.uint()));
        Manifest own = in.bool()
                ? new Manifest(
                        cut.upload(),
                        cut.sizeBytes(),
                        cut.fencingToken(),
                        WriteTime.read(in),
                        cut.contentType(),
                        cut.metadata(),
                        cut.notes(),
                        cut.content())
                : Manifest.readSummary(in, WriteTime::read).withContent(cut.content());
        return head.with(own.withNotes(in.bool() ? newer.notes() : HistoryFormat.readNotes(in)));
    }
}

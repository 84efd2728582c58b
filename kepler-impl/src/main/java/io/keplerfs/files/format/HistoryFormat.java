package io.keplerfs.files.format;

import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.Summary;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Reads and writes the payload of a file's register, and the pages of its history. {@link Manifest} has the formats of a summary, of
 * content and of a tombstone.
 *
 * <pre>
 * payload   {@link Summary} of (u8 format = 3 | head | bool has older | long intact since) | content | list of item
 *           format 4 has after intact since: long newest since, 0 for the write that made this value
 * head      {@link VersionHead}, whose id is zeros for the write that made this value | bool marker | summary | notes
 * notes     text tag | pairs | u8 hold: 0 none, 1 governance, 2 compliance | long until, ms since 1970 | bool legal
 * item      u8 0 | head | content
 *           u8 1 | uuid upload | chunk | uint its size | range of versions | range of uploads | bool has unversioned
 *           u8 2 | {@link PrefixVersion} of the item before it
 *           u8 3 | the fields of 1 | long highest ordinal | long lowest ordinal (format level 7)
 * range     uuid lowest | uuid highest
 * page      u8 format = 1 | list of (head | content)
 *           u8 format = 2 | head | content | list of item, none of them a page (only if one is a prefix version)
 * </pre>
 *
 * <p>A single version that needs none of this is written as earlier releases wrote it: {@link Summary} of (u8 format = 2 | summary) |
 * content.
 *
 * <p>A delete marker has no content. No version that was committed after {@code intact since} has been removed. That is
 * a ballot time. The first version has been the newest since {@code newest since}, which is the {@linkplain HybridClock#stamp stamp} of a
 * {@link RegisterValue#writtenMillis}. Earlier releases stored a ballot time there. Format 4 is written by a change that adds no version.
 */
public final class HistoryFormat {
    private static final int FORMAT = 3;
    private static final int EDIT_FORMAT = 4;
    private static final int PAGE_FORMAT = 1;
    private static final int PREFIX_PAGE_FORMAT = 2;

    private static final int VERSION_ITEM = 0;
    private static final int PAGE_ITEM = 1;
    private static final int PREFIX_ITEM = 2;
    private static final int NUMBERED_PAGE_ITEM = 3;

    private HistoryFormat() {}

    /**
     * What a listing tells of a key. The version has no content, unless it is a marker.
     *
     * @param newestSince as stored in format 4
     */
    public record Listed(StoredVersion newest, boolean hasOlder, long intactSince, OptionalLong newestSince) {}

    /**
     * @param millis the time of the cluster at which a version has become the newest
     * @param isEdited whether a later write has changed the key, and added no version
     */
    public record NewestSince(long millis, boolean isEdited) {
        private static NewestSince beforeEdit(long stamp) {
            return new NewestSince(HybridClock.upperBoundMillis(stamp), true);
        }
    }

    /**
     * @param write id of the write that stores the payload
     * @param intactSince see {@link #intactSince}
     */
    public static byte[] toBytes(History history, VersionId write, long intactSince) {
        return toBytes(history, write, intactSince, OptionalLong.empty());
    }

    /** As {@link #toBytes}, and keeps {@link #newestSince} if the write adds no version. */
    public static byte[] toBytesAfter(RegisterValue current, History history, VersionId write, long intactSince) {
        VersionId newest = history.newest().orElseThrow().id();
        if (newest.equals(write)) {
            return toBytes(history, write, intactSince);
        }
        boolean stays = !current.absent() && listed(current).newest().id().equals(newest);
        long since = stays ? HybridClock.stamp(newestSinceMillis(current)) : 0;
        return toBytes(history, write, intactSince, OptionalLong.of(since));
    }

    private static byte[] toBytes(History history, VersionId write, long intactSince, OptionalLong newestSince) {
        StoredVersion newest = history.newest().orElseThrow();
        List<History.Item> older = history.items().subList(1, history.items().size());
        VersionId id = newest.id().equals(write) ? VersionId.NONE : newest.id();
        Manifest manifest = newest.manifest();
        boolean plain = older.isEmpty()
                && id.equals(VersionId.NONE)
                && !newest.versioned()
                && !newest.isMarker()
                && manifest.file().equals(VersionId.NONE)
                && manifest.notes().equals(Notes.NONE);
        int format = newestSince.isPresent() ? EDIT_FORMAT : FORMAT;
        WireWriter summary = new WireWriter().u8(plain ? Manifest.FORMAT : format);
        if (plain) {
            return manifest.writeContent(Summary.begin(manifest.writeSummary(summary)))
                    .toBytes();
        }
        writeHead(summary, new StoredVersion(id, newest.versioned(), manifest, newest.ordinal()))
                .bool(!older.isEmpty())
                .int64(intactSince);
        newestSince.ifPresent(summary::int64);
        return writeOlder(manifest.writeContent(Summary.begin(summary)), history.items())
                .toBytes();
    }

    /** The same value with another manifest for its newest version. */
    public static RegisterValue withManifest(RegisterValue value, Manifest manifest) {
        History history = read(value);
        StoredVersion newest = history.newest().orElseThrow();
        StoredVersion changed = newest.withManifest(manifest);
        return value.withPayload(toBytes(history.replace(newest, List.of(changed)), value.id(), intactSince(value)));
    }

    static History read(RegisterValue value) {
        WireReader in = Summary.read(value.payload());
        int format = in.u8();
        List<History.Item> items = new ArrayList<>();
        items.add(withContent(readSummary(in, format, value).newest(), in));
        if (format >= FORMAT) {
            readOlder(in, items);
        }
        in.end();
        return new History(items);
    }

    /** Reads no older version. */
    static StoredVersion newest(RegisterValue value) {
        WireReader in = Summary.read(value.payload());
        int format = in.u8();
        StoredVersion newest = withContent(readSummary(in, format, value).newest(), in);
        if (format < FORMAT) {
            in.end();
        }
        return newest;
    }

    /** Reads only the part of a value that is in a listing. */
    public static Listed listed(RegisterValue value) {
        WireReader in = Summary.read(value.payload());
        return readSummary(in, in.u8(), value);
    }

    /** Whether the newest version is a marker. The value of a plain file costs one byte of reading. */
    public static boolean endsWithMarker(RegisterValue value) {
        WireReader in = Summary.read(value.payload());
        return in.u8() >= FORMAT && readHead(in, value.id()).isMarker();
    }

    /** The history still has every version that was committed later than this {@linkplain RegisterValue#time time}. */
    public static long intactSince(RegisterValue value) {
        if (value.absent()) {
            return value.time();
        }
        Listed listed = listed(value);
        // A put in a bucket that keeps no versions does not know what it replaces.
        return listed.hasOlder() || listed.newest().versioned() ? listed.intactSince() : value.time();
    }

    /** Since when the newest version or the tombstone has been the newest. Empty if edits below format level 3 have hidden that. */
    public static Optional<NewestSince> newestSince(RegisterValue value) {
        Optional<NewestSince> thisWrite = Optional.of(new NewestSince(value.writtenMillis(), false));
        if (value.absent()) {
            return thisWrite;
        }
        Listed listed = listed(value);
        StoredVersion newest = listed.newest();
        if (newest.id().equals(value.id())) {
            return thisWrite;
        } else if (listed.newestSince().isPresent()) {
            long stored = listed.newestSince().getAsLong();
            return stored == 0 ? thisWrite : Optional.of(NewestSince.beforeEdit(stored));
        }
        // The ancestors of a fast write may be those of another cluster.
        return value.ancestors().stream()
                .limit(1)
                .filter(before -> before.id().equals(newest.id())
                        && !newest.manifest().written().fast())
                .map(before -> NewestSince.beforeEdit(before.time()))
                .findFirst();
    }

    /** The time of {@link #newestSince}, or else that of the last write. */
    public static long newestSinceMillis(RegisterValue value) {
        return newestSince(value).map(NewestSince::millis).orElse(value.writtenMillis());
    }

    private static Listed readSummary(WireReader in, int format, RegisterValue value) {
        if (format == FORMAT || format == EDIT_FORMAT) {
            return new Listed(
                    readHead(in, value.id()),
                    in.bool(),
                    in.int64(),
                    format == FORMAT ? OptionalLong.empty() : OptionalLong.of(in.int64()));
        } else if (format < 1 || format > FORMAT) {
            throw new MalformedMessageException(
                    "manifest format " + format + ", this version reads up to " + EDIT_FORMAT);
        }
        Manifest manifest = Manifest.readSummary(in, time -> Manifest.readTime(time, format, value));
        return new Listed(new StoredVersion(value.id(), false, manifest), false, value.time(), OptionalLong.empty());
    }

    public static byte[] pageToBytes(List<StoredVersion> versions) {
        if (IntStream.range(1, versions.size())
                .anyMatch(at -> PrefixVersion.fits(versions.get(at), versions.get(at - 1)))) {
            return writeOlder(writeVersion(new WireWriter().u8(PREFIX_PAGE_FORMAT), versions.get(0)), versions)
                    .toBytes();
        }
        return new WireWriter()
                .u8(PAGE_FORMAT)
                .list(versions, HistoryFormat::writeVersion)
                .toBytes();
    }

    /** @param bytes on the heap. The versions keep them */
    public static List<StoredVersion> readPage(ByteBuffer bytes) {
        WireReader in = new WireReader(bytes.duplicate());
        if (in.u8() == PREFIX_PAGE_FORMAT) {
            List<History.Item> items = new ArrayList<>(List.of(readVersion(in)));
            readOlder(in, items);
            History page = new History(items);
            if (page.pages().findAny().isPresent()) {
                throw new MalformedMessageException("a page of versions names another page");
            }
            return page.versions().toList();
        }
        return List.copyOf(
                new WireReader(bytes).format("page of versions", PAGE_FORMAT).list(HistoryFormat::readVersion));
    }

    public static int sizeOf(StoredVersion version) {
        return writeVersion(new WireWriter(), version).size();
    }

    /** The bytes that a version takes behind this item. */
    public static int sizeAfter(History.Item newer, StoredVersion version) {
        return PrefixVersion.fits(version, newer)
                ? PrefixVersion.write(new WireWriter(), version, newer.manifest())
                        .size()
                : sizeOf(version);
    }

    /** Writes the list of all items but the first. */
    private static WireWriter writeOlder(WireWriter out, List<? extends History.Item> items) {
        return out.list(
                IntStream.range(1, items.size()).boxed().toList(),
                (to, at) -> writeItem(to, items.get(at), items.get(at - 1)));
    }

    /** @param items has the first item, and gets the others */
    private static void readOlder(WireReader in, List<History.Item> items) {
        in.list(from -> items.add(readItem(from, items.get(items.size() - 1))));
    }

    private static void writeItem(WireWriter out, History.Item item, History.Item newer) {
        if (item instanceof HistoryPage page) {
            boolean isNumbered = page.ordinal() != Ordinals.NONE;
            out.u8(isNumbered ? NUMBERED_PAGE_ITEM : PAGE_ITEM)
                    .version(page.upload())
                    .chunk(page.chunk().id())
                    .uint(page.chunk().sizeBytes());
            out.version(page.ids().lowest()).version(page.ids().highest());
            out.version(page.uploads().lowest())
                    .version(page.uploads().highest())
                    .bool(page.hasUnversioned());
            if (isNumbered) {
                out.int64(page.ordinal()).int64(page.lowestOrdinal());
            }
        } else if (item instanceof StoredVersion version && PrefixVersion.fits(version, newer)) {
            PrefixVersion.write(out.u8(PREFIX_ITEM), version, newer.manifest());
        } else {
            writeVersion(out.u8(VERSION_ITEM), (StoredVersion) item);
        }
    }

    private static History.Item readItem(WireReader in, History.Item newer) {
        int kind = in.u8();
        return switch (kind) {
            case VERSION_ITEM -> readVersion(in);
            case PAGE_ITEM -> readPageItem(in);
            case NUMBERED_PAGE_ITEM -> readPageItem(in).withOrdinals(in.int64(), in.int64());
            case PREFIX_ITEM -> PrefixVersion.read(in, newer.manifest());
            default -> throw new MalformedMessageException("item of a history of kind " + kind);
        };
    }

    private static HistoryPage readPageItem(WireReader in) {
        return new HistoryPage(
                in.version(), new ChunkRef(in.chunk(), in.uint()), readRange(in), readRange(in), in.bool());
    }

    private static HistoryPage.IdRange readRange(WireReader in) {
        return new HistoryPage.IdRange(in.version(), in.version());
    }

    private static WireWriter writeVersion(WireWriter out, StoredVersion version) {
        return version.manifest().writeContent(writeHead(out, version));
    }

    private static StoredVersion readVersion(WireReader in) {
        return withContent(readHead(in, VersionId.NONE), in);
    }

    private static WireWriter writeHead(WireWriter out, StoredVersion version) {
        VersionHead.write(out, version).bool(version.isMarker());
        return writeNotes(
                version.manifest().writeSummary(out), version.manifest().notes());
    }

    private static StoredVersion readHead(WireReader in, VersionId write) {
        VersionHead head = VersionHead.read(in, write);
        boolean marker = in.bool();
        Manifest manifest = Manifest.readSummary(in, WriteTime::read).withNotes(readNotes(in));
        return head.with(marker ? manifest.withContent(new Manifest.Marker()) : manifest);
    }

    private static StoredVersion withContent(StoredVersion head, WireReader in) {
        return head.isMarker() ? head : head.withManifest(head.manifest().withContent(Manifest.readContent(in)));
    }

    public static WireWriter writeNotes(WireWriter out, Notes notes) {
        Hold hold = notes.hold();
        out.text(notes.tag()).pairs(notes.pairs());
        return out.constant(hold.mode()).int64(hold.until().toEpochMilli()).bool(hold.legal());
    }

    public static Notes readNotes(WireReader in) {
        return in.value(() -> new Notes(
                in.text(),
                in.pairs(),
                new Hold(in.constant(Hold.Mode.class), Instant.ofEpochMilli(in.int64()), in.bool())));
    }
}

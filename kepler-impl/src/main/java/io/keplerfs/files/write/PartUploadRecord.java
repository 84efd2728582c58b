package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUploadInfo.State;
import io.keplerfs.Receipt;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.files.format.TraitFormat;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An upload in parts, as its register stores it. {@link PartUploadRecords} has the changes of its state.
 *
 * <pre>
 * u8 format = 1 | u8 state: 0 open, 1 completing, 2 done | long active | long size, -1 for any | text type | pairs
 *     | bool, [ text if match ] | bool if absent | bool, [ long token ] | bool, [ attempt ] | more
 * attempt   uuid version | uuid fence | text choice | long size | long date | bool, [ receipt ]
 * more      begun: long date, long cluster time, bool false | bool expires | notes | bool if present | two of {@link TraitFormat}
 *           | bool versioned, notes: of the attempt, if there is one. Earlier releases wrote none of this
 * receipt   text durability | uint copies | list of owner | list of pending owner
 * </pre>
 *
 * @param activeMillis cluster time of the last part or change of state
 * @param attempt the last completion. An open upload has one if that may have written a version which is replaced by now
 */
public record PartUploadRecord(
        State state,
        long activeMillis,
        Optional<PartLayout> layout,
        String contentType,
        Map<String, String> metadata,
        WriteCondition condition,
        Optional<Attempt> attempt,
        WriteTime begun,
        boolean expires,
        Notes notes) {
    private static final int FORMAT = 1;

    /** The index is the number in the record. */
    private static final List<State> STATES = List.of(State.OPEN, State.COMPLETING, State.DONE);

    /**
     * One attempt to commit the file, and its answer.
     *
     * @param fence an id of {@link io.keplerfs.files.content.UploadIdGenerator}, whose time limits the ballots of the commit
     * @param choice hash of the chosen parts
     */
    record Attempt(
            VersionId version,
            VersionId fence,
            String choice,
            long sizeBytes,
            long dateMillis,
            Optional<Receipt> receipt,
            boolean versioned,
            Notes notes) {
        Attempt answered(FileInfo file) {
            return new Attempt(
                    version,
                    fence,
                    choice,
                    file.sizeBytes(),
                    file.modifiedAt().toEpochMilli(),
                    file.receipt(),
                    file.versioned(),
                    file.notes());
        }

        private Attempt readMore(WireReader in) {
            return new Attempt(
                    version, fence, choice, sizeBytes, dateMillis, receipt, in.bool(), HistoryFormat.readNotes(in));
        }

        private void writeTo(WireWriter out) {
            out.version(version).version(fence).text(choice).int64(sizeBytes).int64(dateMillis);
            out.bool(receipt.isPresent());
            receipt.ifPresent(known -> out.text(known.durability().word())
                    .uint(known.fsyncedCopies())
                    .list(known.owners(), WireWriter::node)
                    .list(known.pending(), WireWriter::node));
        }

        private static Attempt read(WireReader in) {
            return new Attempt(
                    in.version(),
                    in.version(),
                    in.text(),
                    in.int64(),
                    in.int64(),
                    in.optional(Attempt::readReceipt),
                    false,
                    Notes.NONE);
        }

        private static Receipt readReceipt(WireReader in) {
            return new Receipt(
                    Durability.parse(in.text()), in.uint(), in.list(WireReader::node), in.list(WireReader::node));
        }
    }

    PartUploadRecord become(State next, Optional<Attempt> last, long nowMillis) {
        return new PartUploadRecord(
                next, nowMillis, layout, contentType, metadata, condition, last, begun, expires, notes);
    }

    /** Whether the upload has begun with the condition that the file keeps its version. */
    boolean replacesOneVersion() {
        return condition.ifMatch().isPresent();
    }

    /** The file of an upload that is done. */
    FileInfo file(PartUploadName name) {
        Attempt done = attempt.orElseThrow();
        Instant date = Instant.ofEpochMilli(done.dateMillis);
        return new FileInfo(
                BucketNames.bucketOf(name.bucket()),
                name.key(),
                done.sizeBytes,
                done.version,
                contentType,
                metadata,
                date,
                done.receipt,
                done.notes,
                done.versioned);
    }

    byte[] toBytes(FormatLevel level) {
        WireWriter out = new WireWriter().u8(FORMAT).u8(STATES.indexOf(state)).int64(activeMillis);
        out.int64(layout.map(PartLayout::sizeBytes).orElse(-1L))
                .text(contentType)
                .pairs(metadata);
        out.optional(condition.ifMatch(), WireWriter::text);
        Manifest.writeToken(out.bool(condition.onlyIfAbsent()), condition.token());
        out.optional(attempt, (to, last) -> last.writeTo(to));
        begun.writeTo(out);
        HistoryFormat.writeNotes(out.bool(expires), notes).bool(condition.onlyIfPresent());
        TraitFormat.write(out, condition.required(), level);
        TraitFormat.write(out, condition.excluded(), level);
        attempt.ifPresent(last -> HistoryFormat.writeNotes(out.bool(last.versioned), last.notes));
        return out.toBytes();
    }

    public static boolean isDone(RegisterValue value) {
        return new WireReader(value.payload()).format("upload record", FORMAT).u8() == STATES.indexOf(State.DONE);
    }

    /** Empty if the register holds no upload. */
    static Optional<PartUploadRecord> of(RegisterValue value) {
        if (value.absent()) {
            return Optional.empty();
        }
        WireReader in = new WireReader(value.payload()).format("upload record", FORMAT);
        PartUploadRecord first = new PartUploadRecord(
                in.oneOf("the state of an upload", STATES),
                in.int64(),
                Optional.of(in.int64()).filter(size -> size >= 0).map(size -> in.value(() -> new PartLayout(size))),
                in.text(),
                in.pairs(),
                new WriteCondition(
                        in.optional(WireReader::text),
                        in.bool(),
                        Manifest.readToken(in),
                        false,
                        Optional.empty(),
                        Optional.empty()),
                in.optional(Attempt::read),
                WriteTime.ofValue(value),
                true,
                Notes.NONE);
        return Optional.of(in.remaining() == 0 ? first : first.readMore(in));
    }

    private PartUploadRecord readMore(WireReader in) {
        WriteTime began = WriteTime.read(in);
        boolean ends = in.bool();
        Notes given = HistoryFormat.readNotes(in);
        WriteCondition whole = new WriteCondition(
                condition.ifMatch(),
                condition.onlyIfAbsent(),
                condition.token(),
                in.bool(),
                TraitFormat.read(in),
                TraitFormat.read(in));
        return new PartUploadRecord(
                state,
                activeMillis,
                layout,
                contentType,
                metadata,
                whole,
                attempt.map(last -> last.readMore(in)),
                began,
                ends,
                given);
    }
}

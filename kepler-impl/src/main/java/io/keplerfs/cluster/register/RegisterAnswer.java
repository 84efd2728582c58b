package io.keplerfs.cluster.register;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.StampedRegister;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * An owner's answer to a {@link RegisterRequest}. The first byte tells the type.
 *
 * <pre>
 * 1 promised   ballot accepted, bool voted, bytes value, bool knows the write, long forgotten up to, long fence,
 *              [ long floor, long hidden up to, long merged ]
 * 2 accepted
 * 3 refused    ballot promised or accepted instead, ballot accepted
 * 4 stale      long stage of the owner, above the request's
 * 5 behind     long stage of the owner, below the request's
 * 6 unfit      text reason
 * 7 found      ballot accepted, bool voted, bool with value, bytes value or none
 * 8 rows       bool more, list of (uint shard, text key, ballot accepted, bytes value)
 * 9 stamped    list of (register, ballot accepted, long stamp)
 * 10 marked    as 9, then mark, bool restored
 * 11 lacks the base of a delta
 * 12 filtered  as 9, then optional mark, bool restored, long scanned up to, bool more, bool wakes
 * 13 held      list of (ballot accepted, bool voted, uint size, bytes value or none)
 * 14 each      list of the answers 2, 3 and 6
 * 15 recalled  bool may have accepted the write, bool remembers it
 * 16 repeated  the owner has accepted this write before
 * 17 full      the disk has no room for this new write
 * 18 occupied  as 3, for a first value that this owner has never voted for
 * 19 cut       as 1, with a value that ends with its summary
 * </pre>
 *
 * <p>"Voted" is false for an inherited value. In 8, a key that stands for a folder has a zero ballot and an empty
 * value, and a value without payload ends with its summary. The list of 13 ends with the value that reaches 1 MiB.
 */
sealed interface RegisterAnswer {
    void write(WireWriter out);

    default Message encode() {
        WireWriter out = new WireWriter();
        write(out);
        return out.toMessage();
    }

    /** As {@link #encode}, for the node itself. The value is the body then, so nobody copies it. */
    default Message encodeForSelf() {
        if (this instanceof Found it) {
            return new Message(it.with(Found.NO_VALUE).encode().head(), ByteBuffer.wrap(it.value()));
        } else if (this instanceof Promised it) {
            return new Message(it.with(Found.NO_VALUE).encode().head(), ByteBuffer.wrap(it.value()));
        }
        return encode();
    }

    /** Reads what {@link #encodeForSelf} made. */
    static RegisterAnswer readFromSelf(Message message) {
        RegisterAnswer answer = read(new WireReader(message.head()));
        ByteBuffer body = message.body();
        boolean isWhole = body.hasArray() && body.arrayOffset() == 0 && body.array().length == body.remaining();
        byte[] value = isWhole ? body.array() : new WireReader(body).raw(body.remaining());
        return answer instanceof Found found
                ? found.with(value)
                : answer instanceof Promised promise ? promise.with(value) : answer;
    }

    static RegisterAnswer read(WireReader in) {
        int code = in.u8();
        RegisterAnswer answer = code == 14 ? new Each(in.list(one -> read(one.u8(), one))) : read(code, in);
        in.end();
        return answer;
    }

    private static RegisterAnswer read(int code, WireReader in) {
        return switch (code) {
            case 1, 19 ->
                new Promised(
                        in.ballot(),
                        in.bool(),
                        in.bytes(),
                        in.bool(),
                        in.int64(),
                        in.int64(),
                        in.remaining() > 0 ? new Horizons(in.int64(), in.int64(), in.int64()) : Horizons.NONE,
                        code == 19);
            case 2 -> new Accepted();
            case 3 -> new Refused(in.ballot(), in.ballot());
            case 4 -> new Stale(in.int64());
            case 5 -> new Behind(in.int64());
            case 6 -> new Unfit(in.text());
            case 7 -> new Found(in.ballot(), in.bool(), in.bool(), in.bytes());
            case 8 -> new Rows(in.bool(), in.list(Row::read));
            case 9 -> new Stamped(Stamped.readRows(in));
            case 10 -> new Stamped(Stamped.readRows(in), Optional.of(Run.Mark.read(in)), in.bool());
            case 11 -> new LacksBase();
            case 12 ->
                new Stamped(
                        Stamped.readRows(in),
                        in.optional(Run.Mark::read),
                        in.bool(),
                        Optional.of(new Stamped.Scanned(in.int64(), in.bool(), in.bool())));
            case 13 -> new Held(in.list(one -> new Held.Value(one.ballot(), one.bool(), one.uint(), one.bytes())));
            case 15 -> new Recalled(in.bool(), in.bool());
            case 16 -> new Repeated();
            case 17 -> new Full();
            case 18 -> new Refused(in.ballot(), in.ballot(), true);
            default -> throw new MalformedMessageException("no register answer has the code " + code);
        };
    }

    /** A refusal. The request changed nothing at this owner. */
    sealed interface Denial extends RegisterAnswer {
        /** The reason, for the text of an error. */
        String why();
    }

    /**
     * What an owner knows about requests that the ledger of its value may lack, in milliseconds since 1970.
     *
     * @param floorMillis no request in a removed tombstone of the shard is later
     * @param hiddenUpToMillis no request in a value that the row has had before is later. 0 if the value has seen them all
     * @param mergedMillis see {@link OwnershipStageGate#mergedMillis}. It is stored in no ledger
     */
    record Horizons(long floorMillis, long hiddenUpToMillis, long mergedMillis) {
        static final Horizons NONE = new Horizons(0, 0);

        Horizons(long floorMillis, long hiddenUpToMillis) {
            this(floorMillis, hiddenUpToMillis, 0);
        }

        long latestMillis() {
            return Math.max(floorMillis, hiddenUpToMillis);
        }
    }

    /**
     * The owner has promised the ballot and accepts nothing below it any more.
     *
     * @param voted whether the accepted value counts towards a majority here, see {@link io.keplerfs.cluster.register.value.WriteHistory#inherited}
     * @param knowsWrite whether this owner remembers the write named in the request
     * @param forgottenUpTo this owner may have forgotten writes up to this time
     * @param fence see {@link io.keplerfs.cluster.register.value.WriteHistory#fence}
     * @param isCut whether the value ends with its summary, and lacks its content. Such a value must never be sent in an accept
     */
    record Promised(
            Ballot accepted,
            boolean voted,
            byte[] value,
            boolean knowsWrite,
            long forgottenUpTo,
            long fence,
            Horizons horizons,
            boolean isCut)
            implements RegisterAnswer {
        Promised(
                Ballot accepted,
                boolean voted,
                byte[] value,
                boolean knowsWrite,
                long forgottenUpTo,
                long fence,
                Horizons horizons) {
            this(accepted, voted, value, knowsWrite, forgottenUpTo, fence, horizons, false);
        }

        Promised(Ballot accepted, boolean voted, byte[] value, boolean knowsWrite, long forgottenUpTo, long fence) {
            this(accepted, voted, value, knowsWrite, forgottenUpTo, fence, Horizons.NONE);
        }

        Promised knowingWrite() {
            return new Promised(accepted, voted, value, true, forgottenUpTo, fence, horizons);
        }

        Promised afterMerge(long mergedMillis) {
            Horizons all = new Horizons(horizons.floorMillis, horizons.hiddenUpToMillis, mergedMillis);
            return new Promised(accepted, voted, value, knowsWrite, forgottenUpTo, fence, all);
        }

        private Promised with(byte[] other) {
            return new Promised(accepted, voted, other, knowsWrite, forgottenUpTo, fence, horizons, isCut);
        }

        /** Leaves out the content of a live value, if that has more than so many bytes. */
        Promised cut(int mostContentBytes) {
            int listed = RegisterValue.listedBytes(value);
            return listed == 0 || value.length - listed <= mostContentBytes
                    ? this
                    : new Promised(
                            accepted,
                            voted,
                            Arrays.copyOf(value, listed),
                            knowsWrite,
                            forgottenUpTo,
                            fence,
                            horizons,
                            true);
        }

        /** Takes the whole value from another promise with the same accepted ballot. A ballot has only one value. */
        Promised completedBy(Promised other) {
            return isCut && !other.isCut && other.accepted.equals(accepted)
                    ? new Promised(accepted, voted, other.value, knowsWrite, forgottenUpTo, fence, horizons, false)
                    : this;
        }

        @Override
        public void write(WireWriter out) {
            out.u8(isCut ? 19 : 1)
                    .ballot(accepted)
                    .bool(voted)
                    .bytes(value)
                    .bool(knowsWrite)
                    .int64(forgottenUpTo)
                    .int64(fence);
            if (!horizons.equals(Horizons.NONE)) {
                out.int64(horizons.floorMillis).int64(horizons.hiddenUpToMillis).int64(horizons.mergedMillis);
            }
        }
    }

    /** See {@link io.keplerfs.cluster.register.level6.OlderWrites#mayHaveAccepted}. */
    record Recalled(boolean mayHaveAccepted, boolean remembers) implements RegisterAnswer {
        @Override
        public void write(WireWriter out) {
            out.u8(15).bool(mayHaveAccepted).bool(remembers);
        }
    }

    /** The accept has skipped its prepare round, and the owner remembers an earlier attempt of the write. */
    record Repeated() implements Denial {
        @Override
        public String why() {
            return "has accepted this write before";
        }

        @Override
        public void write(WireWriter out) {
            out.u8(16);
        }
    }

    /** The owner has the value on its disk. */
    record Accepted() implements RegisterAnswer {
        @Override
        public void write(WireWriter out) {
            out.u8(2);
        }
    }

    /**
     * The owner has promised or accepted a newer ballot.
     *
     * @param newer the highest ballot that it has promised or accepted
     * @param accepted the ballot that it has accepted, perhaps the one in the request
     * @param isOccupied whether the request has a first value, and this owner never counts towards a majority for it
     */
    record Refused(Ballot newer, Ballot accepted, boolean isOccupied) implements Denial {
        Refused(Ballot newer, Ballot accepted) {
            this(newer, accepted, false);
        }

        @Override
        public void write(WireWriter out) {
            out.u8(isOccupied ? 18 : 3).ballot(newer).ballot(accepted);
        }

        @Override
        public String why() {
            return (isOccupied ? "already has a row, with the ballot " : "has promised or accepted the newer ballot ")
                    + newer;
        }
    }

    /** The owner cannot make the value from its delta, and needs the whole one. */
    record LacksBase() implements Denial {
        @Override
        public void write(WireWriter out) {
            out.u8(11);
        }

        @Override
        public String why() {
            return "lacks the value on which the write was built";
        }
    }

    /** The proposer uses an ownership stage that this owner has left. */
    record Stale(long stage) implements Denial {
        @Override
        public void write(WireWriter out) {
            out.u8(4).int64(stage);
        }

        @Override
        public String why() {
            return "is already in ownership stage " + stage;
        }
    }

    /** The proposer uses an ownership stage that this owner has not entered yet. */
    record Behind(long stage) implements Denial {
        @Override
        public void write(WireWriter out) {
            out.u8(5).int64(stage);
        }

        @Override
        public String why() {
            return "is still in ownership stage " + stage;
        }
    }

    /** The disk of the owner has no room for a new write. Only an accept that tells its use of space gets this answer. */
    record Full() implements Denial {
        @Override
        public void write(WireWriter out) {
            out.u8(17);
        }

        @Override
        public String why() {
            return "has a full disk";
        }
    }

    /** The owner cannot serve the request: it is malformed, its ballot is too far ahead, or the disk is full. */
    record Unfit(String why) implements Denial {
        @Override
        public void write(WireWriter out) {
            out.u8(6).text(why);
        }
    }

    /**
     * The accepted ballot, and the value if the request asked for it.
     *
     * @param voted as in {@link Promised}
     */
    record Found(Ballot accepted, boolean voted, boolean withValue, byte[] value) implements RegisterAnswer {
        static final byte[] NO_VALUE = new byte[0];

        private Found with(byte[] other) {
            return new Found(accepted, voted, withValue, other);
        }

        @Override
        public void write(WireWriter out) {
            out.u8(7).ballot(accepted).bool(voted).bool(withValue).bytes(value);
        }
    }

    /** What an owner has in the registers of a bulk query, in their order. The list ends early if the values are too large. */
    record Held(List<Value> values) implements RegisterAnswer {
        /**
         * @param voted as in {@link Promised}
         * @param bytes empty unless the request has asked for the values
         */
        record Value(Ballot accepted, boolean voted, int size, byte[] bytes) {}

        @Override
        public void write(WireWriter out) {
            out.u8(13)
                    .list(
                            values,
                            (to, one) -> to.ballot(one.accepted())
                                    .bool(one.voted())
                                    .uint(one.size())
                                    .bytes(one.bytes()));
        }
    }

    /** The answers to the accepts of a bulk request, in their order. */
    record Each(List<RegisterAnswer> answers) implements RegisterAnswer {
        @Override
        public void write(WireWriter out) {
            out.u8(14).list(answers, (to, answer) -> answer.write(to));
        }
    }

    /**
     * A page of keys in byte order.
     *
     * @param more whether there are more keys above the last row
     */
    record Rows(boolean more, List<Row> rows) implements RegisterAnswer {
        @Override
        public void write(WireWriter out) {
            int bytes = 0;
            for (Row row : rows) {
                bytes += row.key().length() + row.value().length + Row.OVERHEAD_BYTES;
            }
            out.room(bytes);
            out.u8(8).bool(more).list(rows, (writer, row) -> row.write(writer));
        }
    }

    /**
     * Registers in the order of their stamps.
     *
     * @param mark only a store that has reached it has these stamps. Empty unless the request has asked for it
     * @param isRestored whether the store has not reached a mark of the request
     * @param scanned present if the request has a {@link FeedFilter}
     */
    record Stamped(List<StampedRegister> rows, Optional<Run.Mark> mark, boolean isRestored, Optional<Scanned> scanned)
            implements RegisterAnswer {
        static final Stamped NONE = new Stamped(List.of());

        /**
         * @param upTo the last stamp that the owner has looked at, or 0 if the cursor need not move
         * @param more whether it may have later stamps
         * @param wakes whether it will send a {@linkplain FeedWakeups wake-up}
         */
        record Scanned(long upTo, boolean more, boolean wakes) {}

        Stamped(List<StampedRegister> rows, Optional<Run.Mark> mark, boolean isRestored) {
            this(rows, mark, isRestored, Optional.empty());
        }

        Stamped(List<StampedRegister> rows) {
            this(rows, Optional.empty(), false);
        }

        static List<StampedRegister> readRows(WireReader in) {
            return in.list(row -> new StampedRegister(row.register(), row.ballot(), row.int64()));
        }

        /** The last stamp of a filtered scan, or else 0. */
        long scannedUpTo() {
            return scanned.map(Scanned::upTo).orElse(0L);
        }

        /** Whether a cursor may pass a stamp of this owner with this answer. */
        boolean movesCursor() {
            return !rows.isEmpty() || scannedUpTo() > 0;
        }

        /** The owner has no other register up to this stamp. */
        long completeUpTo() {
            if (scanned.isPresent()) {
                return scanned.get().more() ? scannedUpTo() : Long.MAX_VALUE;
            }
            return rows.size() < ChangeBatch.SIZE
                    ? Long.MAX_VALUE
                    : rows.get(rows.size() - 1).stamp();
        }

        @Override
        public void write(WireWriter out) {
            int code = mark.isPresent() ? 10 : 9;
            out.u8(scanned.isPresent() ? 12 : code)
                    .list(
                            rows,
                            (to, row) -> to.register(row.key())
                                    .ballot(row.accepted())
                                    .int64(row.stamp()));
            if (scanned.isPresent()) {
                out.optional(mark, (to, reached) -> reached.write(to)).bool(isRestored);
                out.int64(scannedUpTo())
                        .bool(scanned.get().more())
                        .bool(scanned.get().wakes());
            } else if (mark.isPresent()) {
                mark.get().write(out);
                out.bool(isRestored);
            }
        }
    }

    /** One register of a page. For a folder, only the key is told. The ballot is zero and the value is empty. */
    record Row(int shard, String key, Ballot accepted, byte[] value) {
        /** Upper bound of the bytes that a row takes beside its key and value. */
        static final int OVERHEAD_BYTES = 40;

        static Row read(WireReader in) {
            return new Row(in.uint(), in.text(), in.ballot(), in.bytes());
        }

        void write(WireWriter out) {
            out.uint(shard).text(key).ballot(accepted).bytes(value);
        }
    }
}

package io.keplerfs.cluster.register;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request of a proposer to an owner of a register.
 *
 * <pre>
 * kind        u8, {@link MessageKind}
 * stage       long, ownership stage of the proposer, ignored for registers that decide views
 * PREPARE     register key, ballot, uuid write, [ u8 mode, [ uint most content ] ]
 * ACCEPT      register key, ballot, bytes value, ballot next, [ ballot base ], [ u8 flags ]
 * QUERY       register key, bool with value, [ bool only its summary ]
 * LIST        text bucket, list of uint shard, text prefix, text delimiter, text after, uint limit, bool with payload,
 *             list of text key, [ bool only visible ]
 * STAMPED     text bucket, long stamp, [ list of mark, [ long skip below, [ list of text prefix, bool waits ] ] ]
 * RECALL      register key, uuid write
 * BULK_QUERY  list of register key, bool with values
 * BULK_ACCEPT list of (register key, ballot, bytes value)
 * </pre>
 *
 * <p>An accept without flags has a whole value, which counts only on the base if there is one. The flags are 1 for "only on the base", 2 for
 * "the value is whole, and no delta against the base", four times the code of its {@link SpaceUse}, and 16 for "exactly on the base".
 *
 * <p>A bulk request has at most 512 registers. STAMPED has at most 64 prefixes, with 2 KiB together.
 */
sealed interface RegisterRequest {
    long stage();

    WireWriter fields();

    default WireWriter begin(MessageKind kind) {
        return kind.request().int64(stage());
    }

    default Message encode() {
        return fields().toMessage();
    }

    /** Reads the part after the kind byte. */
    static RegisterRequest read(MessageKind kind, WireReader in) {
        long stage = in.int64();
        RegisterRequest request = switch (kind) {
            case PREPARE ->
                new Prepare(
                        stage,
                        in.register(),
                        in.ballot(),
                        in.version(),
                        in.remaining() > 0 ? in.constant(Prepare.Mode.class) : Prepare.Mode.WITHOUT_LEDGER,
                        in.remaining() > 0 ? OptionalInt.of(in.uint()) : OptionalInt.empty());
            case ACCEPT -> Accept.read(stage, in);
            case QUERY -> new Query(stage, in.register(), in.bool(), in.remaining() > 0 && in.bool());
            case LIST ->
                new ListKeys(
                        stage,
                        in.text(),
                        in.list(WireReader::uint),
                        new Fold(in.text(), in.text()),
                        in.text(),
                        in.uint(),
                        in.bool(),
                        in.list(WireReader::text),
                        in.remaining() > 0 && in.bool());
            case STAMPED ->
                new StampedAfter(
                        stage,
                        in.text(),
                        in.int64(),
                        in.remaining() > 0 ? Optional.of(in.list(Run.Mark::read)) : Optional.empty(),
                        in.remaining() > 0 ? in.int64() : 0,
                        in.remaining() > 0 ? Optional.of(FeedFilter.read(in)) : Optional.empty());
            case RECALL -> new Recall(stage, in.register(), in.version());
            case BULK_QUERY -> new BulkQuery(stage, in.list(WireReader::register), in.bool());
            case BULK_ACCEPT ->
                new BulkAccept(
                        stage,
                        in.list(one -> new Accept(stage, one.register(), one.ballot(), one.bytes(), Ballot.ZERO)));
            default -> throw new IllegalArgumentException("no register request: " + kind);
        };
        in.end();
        return request;
    }

    /**
     * Asks for the promise of the ballot, the accepted value, and whether the owner remembers the write.
     *
     * @param mostContentBytes if the value has more behind its summary, the owner may {@linkplain RegisterAnswer.Promised#cut cut} it. Needs
     *     format level 7
     */
    record Prepare(long stage, RegisterKey key, Ballot ballot, VersionId write, Mode mode, OptionalInt mostContentBytes)
            implements RegisterRequest {
        enum Mode {
            /** The only mode of format level 6, and never sent. */
            WITHOUT_LEDGER,
            /** The answer tells the horizons of the owner in place of its memory of the write. */
            PROMISE,
            /** The same answer without the promise, which a sole owner does not need. */
            LOOK
        }

        Prepare(long stage, RegisterKey key, Ballot ballot, VersionId write) {
            this(stage, key, ballot, write, Mode.WITHOUT_LEDGER);
        }

        Prepare(long stage, RegisterKey key, Ballot ballot, VersionId write, Mode mode) {
            this(stage, key, ballot, write, mode, OptionalInt.empty());
        }

        Prepare withMostContent(int bytes) {
            return new Prepare(stage, key, ballot, write, mode, OptionalInt.of(bytes));
        }

        @Override
        public WireWriter fields() {
            WireWriter out =
                    begin(MessageKind.PREPARE).register(key).ballot(ballot).version(write);
            if (mode != Mode.WITHOUT_LEDGER) {
                out.constant(mode);
                mostContentBytes.ifPresent(out::uint);
            }
            return out;
        }
    }

    /**
     * Asks the owner to accept the value.
     *
     * @param value {@link io.keplerfs.cluster.register.value.RegisterValue#encode}
     * @param next ballot to promise at the same time, above {@code ballot}. Zero for none
     * @param base present if only the proposer's own node has promised the ballot: the one that it had accepted
     * @param isExact whether the value of that ballot may hide others, so that an owner with an older one must refuse too
     * @param deltaOf present if {@code value} is a {@link io.keplerfs.cluster.register.value.Delta} against the value of this ballot
     */
    record Accept(
            long stage,
            RegisterKey key,
            Ballot ballot,
            byte[] value,
            Ballot next,
            Optional<Ballot> base,
            boolean isExact,
            Optional<Ballot> deltaOf,
            SpaceUse use)
            implements RegisterRequest {
        private static final int ONLY_ON_BASE = 1;
        private static final int WHOLE = 2;
        private static final int USE_SHIFT = 2;
        private static final int EXACT = 16;

        Accept(long stage, RegisterKey key, Ballot ballot, byte[] value, Ballot next) {
            this(stage, key, ballot, value, next, Optional.empty(), false, Optional.empty(), SpaceUse.COPY);
        }

        private static Accept read(long stage, WireReader in) {
            Accept plain = new Accept(stage, in.register(), in.ballot(), in.bytes(), in.ballot());
            Optional<Ballot> base = in.remaining() > 1 ? Optional.of(in.ballot()) : Optional.empty();
            if (in.remaining() == 0) {
                return base.map(plain::onlyOn).orElse(plain);
            }
            int flags = in.u8();
            boolean isOnlyOnBase = (flags & ONLY_ON_BASE) != 0;
            boolean isDelta = (flags & WHOLE) == 0;
            Optional<SpaceUse> use = SpaceUse.ofCode((flags & ~EXACT) >> USE_SHIFT);
            if (use.isEmpty() || base.isPresent() != (isOnlyOnBase || isDelta)) {
                throw new MalformedMessageException("an accept has the flags " + flags + " and the base " + base);
            }
            return new Accept(
                    stage,
                    plain.key,
                    plain.ballot,
                    plain.value,
                    plain.next,
                    base.filter(any -> isOnlyOnBase),
                    (flags & EXACT) != 0,
                    base.filter(any -> isDelta),
                    use.get());
        }

        Accept onlyOn(Ballot accepted) {
            return onlyOn(accepted, false);
        }

        Accept onlyOn(Ballot accepted, boolean exactly) {
            return new Accept(stage, key, ballot, value, next, Optional.of(accepted), exactly, deltaOf, use);
        }

        Accept asDelta(byte[] delta, Ballot against) {
            assert base.orElse(against).equals(against) : "the message has one ballot for both";
            return new Accept(stage, key, ballot, delta, next, base, isExact, Optional.of(against), use);
        }

        Accept asWhole(byte[] whole) {
            return new Accept(stage, key, ballot, whole, next, base, isExact, Optional.empty(), use);
        }

        Accept withUse(SpaceUse other) {
            return new Accept(stage, key, ballot, value, next, base, isExact, deltaOf, other);
        }

        public Accept {
            if (!next.isZero() && next.compareTo(ballot) <= 0) {
                throw new MalformedMessageException(
                        "an accept of ballot " + ballot + " asks for the promise of " + next);
            }
        }

        @Override
        public WireWriter fields() {
            WireWriter out = begin(MessageKind.ACCEPT)
                    .register(key)
                    .ballot(ballot)
                    .bytes(value)
                    .ballot(next);
            deltaOf.or(() -> base).ifPresent(out::ballot);
            int flags = (base.isPresent() ? ONLY_ON_BASE : 0)
                    | (deltaOf.isEmpty() ? WHOLE : 0)
                    | (use.code() << USE_SHIFT)
                    | (isExact ? EXACT : 0);
            return deltaOf.isPresent() || use != SpaceUse.COPY || isExact ? out.u8(flags) : out;
        }
    }

    /**
     * Asks which value the owner has accepted.
     *
     * @param onlySummary whether the value ends with its {@link io.keplerfs.cluster.register.value.Summary}
     */
    record Query(long stage, RegisterKey key, boolean withValue, boolean onlySummary) implements RegisterRequest {
        Query(long stage, RegisterKey key, boolean withValue) {
            this(stage, key, withValue, false);
        }

        @Override
        public WireWriter fields() {
            WireWriter out = begin(MessageKind.QUERY).register(key).bool(withValue);
            return onlySummary ? out.bool(true) : out;
        }
    }

    /** Asks whether the owner may have accepted the write. It changes nothing. Only nodes of 0.1.0-M8 ask this. */
    record Recall(long stage, RegisterKey key, VersionId write) implements RegisterRequest {
        @Override
        public WireWriter fields() {
            return begin(MessageKind.RECALL).register(key).version(write);
        }
    }

    /** Asks which values the owner has accepted in these registers, and for their sizes. */
    record BulkQuery(long stage, List<RegisterKey> keys, boolean withValues) implements RegisterRequest {
        public BulkQuery {
            requireFitForBulk(keys);
        }

        @Override
        public WireWriter fields() {
            return begin(MessageKind.BULK_QUERY)
                    .list(keys, WireWriter::register)
                    .bool(withValues);
        }
    }

    /** Brings the owner {@linkplain Registers#offer late accepts}, which it answers in one transaction. */
    record BulkAccept(long stage, List<Accept> accepts) implements RegisterRequest {
        public BulkAccept {
            requireFitForBulk(accepts.stream().map(Accept::key).toList());
        }

        @Override
        public WireWriter fields() {
            return begin(MessageKind.BULK_ACCEPT)
                    .list(
                            accepts,
                            (out, one) ->
                                    out.register(one.key()).ballot(one.ballot()).bytes(one.value()));
        }
    }

    /** The owner checks the stage once for all registers of a request. Those that decide views have another rule. */
    private static void requireFitForBulk(List<RegisterKey> keys) {
        if (keys.isEmpty()
                || keys.size() > Registers.MAX_BULK_KEYS
                || keys.stream().anyMatch(key -> key.bucket().equals(OwnerLookup.VIEW_BUCKET))) {
            throw new MalformedMessageException("a bulk request has 1 to " + Registers.MAX_BULK_KEYS
                    + " registers that decide no view. This one has " + keys.size() + " registers");
        }
    }

    /**
     * Asks for the next registers of a bucket above this stamp, for a change feed.
     *
     * @param marks what the cursor knows of the runs of this owner. If present, the owner checks them and answers with a new mark
     * @param skipBelow of the stamps below this one, only the last is of interest. 0 for none. It is sent only with marks
     * @param filter if present, the owner leaves out other keys, and tells how far it has scanned. It is sent only with marks
     */
    record StampedAfter(
            long stage,
            String bucket,
            long stamp,
            Optional<List<Run.Mark>> marks,
            long skipBelow,
            Optional<FeedFilter> filter)
            implements RegisterRequest {
        StampedAfter(long stage, String bucket, long stamp, Optional<List<Run.Mark>> marks, long skipBelow) {
            this(stage, bucket, stamp, marks, skipBelow, Optional.empty());
        }

        @Override
        public WireWriter fields() {
            WireWriter out = begin(MessageKind.STAMPED).text(bucket).int64(stamp);
            marks.ifPresent(known -> out.list(known, (to, mark) -> mark.write(to)));
            if (filter.isPresent()) {
                return filter.get().write(out.int64(skipBelow));
            }
            return marks.isPresent() && skipBelow != 0 ? out.int64(skipBelow) : out;
        }

        /** Finds the last of the skipped stamps by bisection, so that their number hardly matters. */
        List<StampedRegister> rows(Store.Snapshot tables) {
            long last = Math.max(0, stamp);
            long unused = Math.max(0, skipBelow);
            while (last < unused - 1) {
                long middle = last + (unused - last) / 2;
                List<StampedRegister> next = tables.stampedAfter(bucket, middle - 1, 1);
                if (!next.isEmpty() && next.get(0).stamp() < unused) {
                    last = next.get(0).stamp();
                } else {
                    unused = middle;
                }
            }
            return tables.stampedAfter(bucket, Math.max(stamp, last - 1), ChangeBatch.SIZE);
        }
    }

    /**
     * Asks for a page of the live registers of some shards in the order of their keys, or for certain keys, tombstones included.
     *
     * @param after only keys above this one, empty from the start
     * @param fold only the first key of a folder is told, without its value
     * @param limit most rows of the page
     * @param keys if not empty, asks for these keys only. Each belongs to the shard at the same index
     * @param onlyVisible whether {@linkplain io.keplerfs.spi.RegisterRow#hidden hidden} registers count as deleted
     */
    record ListKeys(
            long stage,
            String bucket,
            List<Integer> shards,
            Fold fold,
            String after,
            int limit,
            boolean withPayload,
            List<String> keys,
            boolean onlyVisible)
            implements RegisterRequest {
        public ListKeys {
            if (!keys.isEmpty() && keys.size() != shards.size()) {
                throw new MalformedMessageException(keys.size() + " keys of " + shards.size() + " shards");
            }
        }

        @Override
        public WireWriter fields() {
            WireWriter out = begin(MessageKind.LIST)
                    .text(bucket)
                    .list(shards, WireWriter::uint)
                    .text(fold.prefix())
                    .text(fold.delimiter())
                    .text(after)
                    .uint(limit)
                    .bool(withPayload)
                    .list(keys, WireWriter::text);
            return onlyVisible ? out.bool(true) : out;
        }
    }
}

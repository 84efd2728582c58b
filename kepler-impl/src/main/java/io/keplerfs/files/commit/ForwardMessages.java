package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.WriteRoute;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.commit.CommitOutcome.Committed;
import io.keplerfs.files.commit.CommitOutcome.Failed;
import io.keplerfs.files.commit.CommitOutcome.Returned;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.TraitFormat;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;

/**
 * The request and the answer of a forwarded write.
 *
 * <pre>
 * FORWARD    long ticket | long time of a ballot | register | uuid version | bytes manifest | condition | terms | bool withdrawn
 *            | u8 origin | optional {@link WriteRequest}, both from format level 7 on
 * condition  optional text etag | bool if absent | bool fenced, [ long token ] | bool if present | two of {@link TraitFormat}
 * terms      bool retry | bool all owners | long ballots from | long ballots below | long timeout in nanoseconds
 * answer     bool busy | u8 outcome
 *   1 done      bytes value | ballot | bool superseded | list of node acked | list of node unacked | bool versioned | optional bool existed
 *   2 refused   text reason | bool fenced, [ long token ]
 *   3 missing   text reason
 *   4 not done
 *   5 in doubt
 * </pre>
 *
 * <p>The value in the answer has its payload only for a file with chunks. Its ledger has only the entry of this write.
 */
final class ForwardMessages {
    private static final byte[] NO_PAYLOAD = new byte[0];

    private ForwardMessages() {}

    /**
     * @param ticket names this request among those of its sender
     * @param ballotTime above every earlier ballot of the sender
     */
    record Request(long ticket, long ballotTime, CommitRequest write) {
        WireWriter encode(FormatLevel level) {
            WriteCondition condition = write.condition();
            Terms terms = write.terms();
            WireWriter out = MessageKind.FORWARD.request().int64(ticket).int64(ballotTime);
            out.register(write.key())
                    .version(write.version())
                    .bytes(write.manifest().toBytes());
            out.optional(condition.ifMatch(), WireWriter::text).bool(condition.onlyIfAbsent());
            Manifest.writeToken(out, condition.token());
            out.bool(condition.onlyIfPresent());
            TraitFormat.write(out, condition.required(), level);
            TraitFormat.write(out, condition.excluded(), level);
            out.bool(terms.isRetry()).bool(terms.requireAll());
            out.int64(terms.ballots().fromTime()).int64(terms.ballots().belowTime());
            out.int64(terms.timeout().toNanos()).bool(terms.route().withdrawn());
            return level.has(FormatLevel.SEVEN)
                    ? out.constant(write.origin()).optional(terms.request(), (to, stated) -> stated.write(to))
                    : out;
        }

        /** @param patience asks the sender about the caller behind a ticket */
        static Request read(WireReader in, LongFunction<Patience> patience) {
            long ticket = in.int64();
            long ballotTime = in.int64();
            CommitRequest write = new CommitRequest(
                    in.register(),
                    in.version(),
                    Manifest.of(new RegisterValue(VersionId.NONE, 0, List.of(), 0, false, in.bytes())),
                    new WriteCondition(
                            in.optional(WireReader::text),
                            in.bool(),
                            Manifest.readToken(in),
                            in.bool(),
                            TraitFormat.read(in),
                            TraitFormat.read(in)),
                    FileChange.Origin.CALLER,
                    true,
                    readTerms(in, patience.apply(ticket)));
            if (in.remaining() > 0) {
                write = write.with(in.constant(FileChange.Origin.class));
                VersionId id = write.version();
                Terms terms = write.terms();
                write = write.with(in.optional(stated -> WriteRequest.read(id, stated))
                        .map(terms::with)
                        .orElse(terms));
            }
            in.end();
            return new Request(ticket, ballotTime, write);
        }

        private static Terms readTerms(WireReader in, Patience patience) {
            boolean isRetry = in.bool();
            boolean requireAll = in.bool();
            BallotWindow ballots = new BallotWindow(in.int64(), in.int64());
            Duration timeout = Duration.ofNanos(in.int64());
            return new Terms(isRetry, requireAll, ballots, patience, WriteRoute.HERE.withdrawnIf(in.bool()), timeout);
        }
    }

    /** @param busy whether the write has met another one of its key */
    record Answer(boolean busy, CommitOutcome outcome) {
        /** The sender finds a rare refusal again by itself. */
        WireWriter encode(CommitRequest write) {
            WireWriter out = new WireWriter().bool(busy);
            if (outcome instanceof Committed committed) {
                ChangeResult.Done done = committed.done();
                RegisterValue value = write.manifest().hasChunks()
                        ? withOnlyVersionOf(write.manifest().upload(), done.value())
                        : done.value().withPayload(NO_PAYLOAD);
                RegisterValue told =
                        value.hasLedger() ? value.withLedger(value.ledger().only(write.version())) : value;
                out.u8(1).bytes(told.encode()).ballot(done.ballot()).bool(done.superseded());
                out.list(done.acked(), WireWriter::node).list(done.unacked(), WireWriter::node);
                return out.bool(committed.versioned()).optional(committed.existed(), WireWriter::bool);
            }
            KeplerException error =
                    ManifestCommitter.exceptionOf(write.key(), write.version(), ((Failed) outcome).result());
            String reason = String.valueOf(error.getMessage());
            if (error instanceof PreconditionFailedException failed) {
                Manifest.writeToken(out.u8(2).text(reason), failed.storedToken());
                return out;
            }
            return error instanceof NotFoundException
                    ? out.u8(3).text(reason)
                    : out.u8(error instanceof IndeterminateException ? 5 : 4);
        }

        /** Only the sender of a chunked file reads the payload of the value, to find its upload there. */
        private static RegisterValue withOnlyVersionOf(VersionId upload, RegisterValue value) {
            if (value.absent() || !HistoryFormat.listed(value).hasOlder()) {
                return value;
            }
            History history = History.of(value);
            StoredVersion only = history.versions()
                    .filter(version -> version.manifest().upload().equals(upload))
                    .findFirst()
                    .or(history::newest)
                    .orElseThrow();
            return value.withPayload(HistoryFormat.toBytes(new History(List.of(only)), value.id(), value.time()));
        }

        static Answer read(WireReader in) {
            boolean busy = in.bool();
            int code = in.u8();
            CommitOutcome outcome = switch (code) {
                case 1 -> new Committed(readDone(in), in.bool(), in.optional(WireReader::bool));
                case 2 -> rejected(new PreconditionFailedException(in.text(), Manifest.readToken(in), null));
                case 3 -> rejected(new NotFoundException(in.text()));
                case 4, 5 -> new Returned(WriteRoute.HERE, code == 5);
                default -> throw new MalformedMessageException("no outcome of a forwarded write has the code " + code);
            };
            in.end();
            return new Answer(busy, outcome);
        }

        private static Failed rejected(KeplerException error) {
            return new Failed(new ChangeResult.Rejected(error));
        }

        /** The node that has committed the write sees to the owners that lack it. */
        private static ChangeResult.Done readDone(WireReader in) {
            return new ChangeResult.Done(
                    RegisterValue.decode(in.bytes()),
                    in.ballot(),
                    in.bool(),
                    in.list(WireReader::node),
                    in.list(WireReader::node),
                    completedFuture(List.of()));
        }
    }
}

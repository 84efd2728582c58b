package io.keplerfs.sim;

import com.google.common.primitives.Bytes;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.ids.SlotId;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.WriteRoute;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult;
import io.keplerfs.sim.History.Call;
import io.keplerfs.sim.History.Kind;
import io.keplerfs.sim.History.Result;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Simulates a client of one node: a few operations, one after the other. A write in doubt is retried or resolved. */
final class SimClient {
    private static final Duration POLL = Duration.ofMillis(2);
    /** Few, so that several clients use the same one. */
    private static final long MOST_TOKENS = 8;

    private final SimLoop loop;
    private final SimHost node;
    private final RegisterKey key;
    private final History history;
    private final SplittableRandom random;
    private final List<Kind> mix;
    private final double paceMillis;
    private int left;
    private double thinkMillis;
    private boolean triesAgain = true;
    private boolean crowds;
    private long number = 1;

    /** The nodes at which a proxy may repeat a request. Empty without a proxy. */
    private List<? extends SimHost> proxied = List.of();

    /** Empty if the last request has no definite outcome. */
    private Optional<SlotId> slot = Optional.empty();

    private int made;
    private VersionId lastSeen = RegisterValue.NONE.id();

    /**
     * @param mix the operations to choose from at random
     * @param paceMillis pauses and timeouts grow with it
     */
    SimClient(
            SimLoop loop,
            SimHost node,
            RegisterKey key,
            History history,
            List<Kind> mix,
            int operations,
            double paceMillis) {
        this.mix = mix;
        this.loop = loop;
        this.node = node;
        this.key = key;
        this.history = history;
        this.random = loop.fork();
        this.left = operations;
        this.paceMillis = paceMillis;
        this.thinkMillis = paceMillis;
    }

    /** Makes the client wait up to this long between two operations. It does not retry writes in doubt. */
    SimClient slow(double longestMillis) {
        thinkMillis = longestMillis;
        triesAgain = false;
        return this;
    }

    /** Tells the writes of several clients of one node and one register apart. 1 by default. */
    SimClient numbered(long clientNumber) {
        number = clientNumber;
        return this;
    }

    /** Gives every id a time, so that writes can share an accept. Some give way to a rival, and some build on their node's own promise and send deltas. */
    SimClient crowding() {
        crowds = true;
        return this;
    }

    /** Makes most ids in slots, and sends every other write through a proxy, which repeats it at any of these nodes at any later time. */
    SimClient behindProxy(List<? extends SimHost> nodes) {
        proxied = nodes;
        return this;
    }

    boolean isFinished() {
        return left == 0;
    }

    void start() {
        later(this::next);
    }

    private void later(Runnable task) {
        loop.after((long) (random.nextDouble(0.1, paceMillis) * 1e6), task);
    }

    private void next() {
        if (left == 0) {
            return;
        }
        Kind kind = mix.get(random.nextInt(mix.size()));
        VersionId id = newId();
        Call call = history.call(kind, id, "client" + node.id().uuid().getLeastSignificantBits(), loop.nowNanos());
        if (kind == Kind.SWAP) {
            call.base = lastSeen;
        } else if (kind == Kind.FENCED) {
            call.token = random.nextLong(1, MOST_TOKENS);
        }
        call.isProxied = kind != Kind.GET && !proxied.isEmpty() && random.nextBoolean();
        for (int copies = call.isProxied ? random.nextInt(4) : 0; copies > 0; copies--) {
            loop.after((long) (Math.pow(random.nextDouble(), 3) * 200 * paceMillis * 1e6), () -> sendCopy(call));
        }
        Runnable then = () -> {
            if (!proxied.isEmpty()) {
                slot = SlotId.of(id).filter(used -> call.result != Result.MAYBE).flatMap(SlotId::next);
            }
            left--;
            loop.after((long) (random.nextDouble(0.1, thinkMillis) * 1e6), this::next);
        };
        if (kind == Kind.GET) {
            read(call, then);
        } else {
            change(call, false, then);
        }
    }

    /** Makes an id. Every other id carries a time, from a client with a clock a little behind or ahead of its node's. */
    private VersionId newId() {
        long mine = node.id().uuid().getLeastSignificantBits() * 1000 + ++made;
        if (!proxied.isEmpty() && random.nextInt(4) > 0) {
            long aheadMillis = random.nextInt(4) == 0 ? random.nextLong(-300, 5_000) : 0;
            return slot.orElseGet(() -> SlotId.first(random.nextLong()))
                    .at(SimLoop.EPOCH_MILLIS + loop.nowNanos() / 1_000_000 + aheadMillis);
        }
        return crowds || made % 2 == 0
                ? VersionId.notBefore(node.wallMillis() + made * 37 % 400 - 300, number << 32 | mine)
                : new VersionId(new UUID(number, mine));
    }

    /** Runs the work on the node as soon as it is up. If the node dies, the work ends with null. */
    private <T> void onNode(Function<Registers, CompletableFuture<T>> work, Consumer<@Nullable T> ended) {
        Registers registers = node.registers();
        if (registers == null) {
            loop.after(POLL, () -> onNode(work, ended));
            return;
        }
        int life = node.lives();
        boolean[] over = {false};
        work.apply(registers).whenComplete((result, failure) -> {
            if (!over[0]) {
                over[0] = true;
                if (failure != null && !(CompletionFailures.unwrap(failure) instanceof UnavailableException)) {
                    history.violation("an operation failed with " + failure);
                }
                ended.accept(result);
            }
        });
        watch(life, over, () -> ended.accept(null));
    }

    private void watch(int life, boolean[] over, Runnable died) {
        loop.after(POLL, () -> {
            if (over[0]) {
                return;
            } else if (!node.isUp() || node.lives() != life) {
                over[0] = true;
                died.run();
            } else {
                watch(life, over, died);
            }
        });
    }

    private Duration timeout() {
        return Duration.ofNanos((long) (random.nextDouble(5, 60) * paceMillis * 1e6));
    }

    void read(Call call, Runnable then) {
        this.<ReadResult>onNode(registers -> registers.readOnAnyThread(key, timeout()), found -> {
            if (found != null) {
                call.seen = lastSeen = found.value().id();
                call.end(Result.DONE, loop.nowNanos());
            }
            then.run();
        });
    }

    private void change(Call call, boolean again, Runnable then) {
        Duration timeout = timeout();
        ChangeFunction change = changeOf(call);
        boolean all = random.nextInt(8) == 0;
        long tried = loop.nowNanos();
        WriteRoute route = crowds && random.nextInt(3) == 0 ? givingWay() : WriteRoute.HERE;
        Terms terms = new Terms(again, all, BallotWindow.ANY, patienceOf(call, again), route, timeout);
        Function<Registers, CompletableFuture<ChangeResult>> write =
                registers -> registers.change(key, call.id, change, terms);
        onNode(write, outcome -> {
            take(call, outcome, tried);
            int choice = triesAgain ? random.nextInt(3) : 2;
            if (call.result == Result.MAYBE && choice == 0) {
                later(() -> change(call, true, then));
            } else if (call.result == Result.MAYBE && choice == 1 && !call.isProxied) {
                later(() -> settle(call, then));
            } else {
                then.run();
            }
        });
    }

    private void sendCopy(Call call) {
        Registers registers = proxied.get(random.nextInt(proxied.size())).registers();
        if (registers != null) {
            Terms terms =
                    new Terms(false, false, BallotWindow.ANY, patienceOf(call, false), WriteRoute.HERE, timeout());
            registers.change(key, call.id, changeOf(call), terms).thenAccept(outcome -> takeFirstAnswer(call, outcome));
        }
    }

    private static Patience patienceOf(Call call, boolean isRetry) {
        return call.isProxied
                ? patienceOf(new ClientRequest(Optional.of(call.id), isRetry, OptionalLong.empty()))
                : Patience.ENDLESS;
    }

    /** That of a client which never gives up. */
    static Patience patienceOf(ClientRequest client) {
        return new Patience() {
            @Override
            public boolean isOver() {
                return false;
            }

            @Override
            public Optional<ClientRequest> request() {
                return Optional.of(client);
            }
        };
    }

    private ChangeFunction changeOf(Call call) {
        ChangeFunction change = crowds && call.kind != Kind.SWAP ? likelyToWrite(change(call)) : change(call);
        return call.isProxied ? tellingItsBase(change) : change;
    }

    /** Keeps the id of the value on which it has decided as its outcome, which is also the reason of its refusal. */
    private static ChangeFunction tellingItsBase(ChangeFunction change) {
        return new ChangeFunction() {
            private VersionId base = VersionId.NONE;

            @Override
            public Decision apply(RegisterValue current) {
                base = current.id();
                return change.apply(current) instanceof Write write ? write : new Refuse(base.toString());
            }

            @Override
            public Optional<byte[]> outcomeOf(Decision decision) {
                return Optional.of(new WireWriter().version(base).toBytes());
            }

            @Override
            public Decision refusedBefore(byte[] outcome) {
                return new Refuse(new WireReader(outcome).version().toString());
            }

            @Override
            public boolean needsCurrent() {
                return change.needsCurrent();
            }

            @Override
            public boolean isLikelyToWrite() {
                return change.isLikelyToWrite();
            }

            @Override
            public boolean keepsMostBytes() {
                return change.keepsMostBytes();
            }
        };
    }

    /** All definite answers to one request must be the same. The others say nothing, because a copy may still run. */
    private void takeFirstAnswer(Call call, @Nullable ChangeResult outcome) {
        Result result = outcome instanceof ChangeResult.Done
                ? Result.DONE
                : outcome instanceof ChangeResult.Refused ? Result.REFUSED : Result.MAYBE;
        Optional<VersionId> base = outcome instanceof ChangeResult.Done done
                ? done.outcomeOf(call.id).map(bytes -> new WireReader(bytes).version())
                : Optional.ofNullable(outcome)
                        .filter(ChangeResult.Refused.class::isInstance)
                        .map(refused -> VersionId.parse(refused.reason()));
        if (result == Result.MAYBE) {
            return;
        } else if (call.result == Result.MAYBE) {
            call.end(result, loop.nowNanos());
        }
        if (call.result != result
                || (call.seen != null && !base.orElse(call.seen).equals(call.seen))) {
            history.violation("two answers: " + call + " and then " + result + " on " + base);
        }
        call.seen = base.orElse(call.seen);
        lastSeen = result == Result.DONE ? call.id : base.orElseThrow();
    }

    static ChangeFunction likelyToWrite(ChangeFunction change) {
        return new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return change.apply(current);
            }

            @Override
            public boolean needsCurrent() {
                return change.needsCurrent();
            }

            @Override
            public boolean isLikelyToWrite() {
                return change.needsCurrent();
            }

            @Override
            public boolean keepsMostBytes() {
                return change.needsCurrent();
            }
        };
    }

    static WriteRoute givingWay() {
        WriteRoute.Rivals rivals = new WriteRoute.Rivals() {
            private boolean met;

            @Override
            public void met(RegisterKey key) {
                met = true;
            }

            @Override
            public boolean isBetterElsewhere(RegisterKey key) {
                return met;
            }
        };
        return new WriteRoute(Optional.of(rivals), false);
    }

    private ChangeFunction change(Call call) {
        String payload = call.id.toString().repeat(crowds ? 20 : 1);
        ChangeFunction.Write write = new ChangeFunction.Write(payload.getBytes(StandardCharsets.US_ASCII), false);
        return switch (call.kind) {
            case PUT -> ChangeFunction.overwriteWith(write.payload());
            case ERASE -> ChangeFunction.toTombstone(new byte[0]);
            case SWAP -> SimCluster.onlyOn(call.base, write);
            case FENCED ->
                current -> current.fence() <= call.token
                        ? new ChangeFunction.Write(write.payload(), false, call.token)
                        : new ChangeFunction.Refuse("token " + current.fence() + " is higher");
            case CREATE -> current -> current.absent() ? write : new ChangeFunction.Refuse("is there");
            case BUILD, GET ->
                current -> crowds
                        ? new ChangeFunction.Write(Bytes.concat(write.payload(), current.payload()), false)
                        : write;
        };
    }

    private void take(Call call, @Nullable ChangeResult outcome, long tried) {
        if (call.isProxied) {
            takeFirstAnswer(call, outcome);
        } else if (outcome instanceof ChangeResult.Done done) {
            call.end(Result.DONE, loop.nowNanos());
            if (!done.superseded()) {
                call.time = done.value().time();
                call.base = call.kind == Kind.BUILD ? base(done.value()) : call.base;
            }
            lastSeen = done.value().id();
        } else if (outcome instanceof ChangeResult.Refused refused) {
            call.seen = lastSeen = refused.current().id();
            call.called = tried;
            call.end(Result.REFUSED, loop.nowNanos());
            boolean rightly = switch (call.kind) {
                case SWAP -> !call.seen.equals(call.base);
                case CREATE -> !history.isAbsent(call.seen);
                case FENCED -> history.isFencedOff(call.token, loop.nowNanos());
                case PUT, ERASE, BUILD, GET -> false;
            };
            if (!rightly) {
                history.violation("refused without a reason: " + call);
            }
        } else if (outcome instanceof ChangeResult.Unavailable || outcome instanceof ChangeResult.Forward) {
            call.end(Result.NOTHING_HAPPENED, loop.nowNanos());
        }
    }

    private static VersionId base(RegisterValue value) {
        return value.ancestors().isEmpty()
                ? RegisterValue.NONE.id()
                : value.ancestors().get(0).id();
    }

    private void settle(Call call, Runnable then) {
        Call look = history.call(Kind.GET, call.id, call.client + " settles", loop.nowNanos());
        this.<WriteFateResult>onNode(
                registers -> registers.resolve(key, call.id, BallotWindow.ANY, timeout()), settled -> {
                    if (settled != null) {
                        look.seen = settled.current().id();
                        look.end(Result.DONE, loop.nowNanos());
                        switch (settled.fate()) {
                            case CURRENT, SUPERSEDED -> call.end(Result.DONE, loop.nowNanos());
                            case NEVER -> call.end(Result.NOTHING_HAPPENED, loop.nowNanos());
                            case PERHAPS -> {}
                        }
                    }
                    then.run();
                });
    }
}

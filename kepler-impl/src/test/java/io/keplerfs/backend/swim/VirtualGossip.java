package io.keplerfs.backend.swim;

import com.google.common.primitives.Longs;
import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of {@link SwimRunner} for a whole node in virtual time. It runs the production {@link SwimProtocol} with the seeds of a
 * registry. Envelopes travel without being encoded.
 */
public final class VirtualGossip implements Membership {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final long LONGEST_WAIT_NANOS = Duration.ofMillis(250).toNanos();

    /** The network between the nodes. */
    public interface Routes {
        Optional<VirtualGossip> listenerAt(String host);

        /** Whether no machine has this address, so that a connection is not even refused. */
        boolean swallows(String host);

        boolean isCut(String from, String to);
    }

    private final SimLoop world;
    private final SimProcess life;
    private final Routes routes;
    private final SimSeeds registry;
    private final String secret;
    private final CompletableFuture<Boolean> departure = new CompletableFuture<>();
    private @Nullable Runner runner;
    private boolean leaves;

    /** @param secret nodes with different ones refuse each other */
    public VirtualGossip(SimLoop world, SimProcess life, Routes routes, SimSeeds registry, String secret) {
        this.world = world;
        this.life = life;
        this.routes = routes;
        this.registry = registry;
        this.secret = secret;
    }

    @Override
    public int bind(String host, int port) {
        return 1;
    }

    @Override
    public void start(Local local, Host host) {
        Runner started = new Runner(local, host);
        runner = started;
        life.execute(() -> started.perform(started.protocol.begin(life.nanoTime())));
    }

    @Override
    public List<MemberInfo> members() {
        return runner == null ? List.of() : runner.members;
    }

    @Override
    public List<Seed> seeds() {
        return runner == null ? List.of() : runner.protocol.discovery().seeds();
    }

    @Override
    public Report report() {
        return Report.NONE;
    }

    @Override
    public Optional<Duration> longestSuspicion() {
        return Optional.ofNullable(runner)
                .map(running -> Duration.ofNanos(running.timings.longestSuspicionNanos(running.members.size())));
    }

    @Override
    public void cardChanged() {
        Optional.ofNullable(runner)
                .ifPresent(
                        running -> life.execute(() -> running.perform(running.protocol.cardChanged(life.nanoTime()))));
    }

    @Override
    public void use(Keyring keys) {}

    /** Returns at once, and completes {@link #departure} where a real membership would return. */
    @Override
    public void leave(Duration timeout) {
        if (leaves) {
            return;
        }
        leaves = true;
        Optional.ofNullable(runner).ifPresent(running -> running.perform(running.protocol.leave(life.nanoTime())));
        life.schedule(timeout, () -> departure.complete(false));
    }

    public CompletableFuture<Boolean> departure() {
        return departure;
    }

    @Override
    public void close() {}

    /** Carries out the effects of the protocol. */
    private final class Runner {
        private final MemberInfo self;
        private final Host host;
        private final EnvelopeCodec codec;
        private final SwimTimings timings;
        private final SwimProtocol protocol;
        private List<MemberInfo> members;
        private List<String> registered = List.of();
        private long wakesNanos = Long.MAX_VALUE;

        Runner(Local local, Host host) {
            this.host = host;
            self = local.self();
            Seal seal = new Seal(local.keys(), new SeededNonces(world.fork()));
            codec = new EnvelopeCodec(seal, new DropLog(new TrafficCounters(), life::nanoTime));
            timings = SwimTimings.of(local.network(), local.probeInterval(), local.probeTimeout());
            protocol = new SwimProtocol(local, timings, host::card, codec, life.nanoTime());
            members = protocol.members();
        }

        private void wakeAfter(long waitNanos) {
            long dueNanos = life.nanoTime() + waitNanos;
            if (dueNanos < wakesNanos) {
                wakesNanos = dueNanos;
                life.schedule(Duration.ofNanos(waitNanos), () -> {
                    if (wakesNanos == dueNanos) {
                        wakesNanos = Long.MAX_VALUE;
                        tick();
                    }
                });
            }
        }

        private void tick() {
            if (host.silent()) {
                wakeAfter(LONGEST_WAIT_NANOS);
                return;
            }
            boolean isAlone = members.stream()
                    .noneMatch(member ->
                            member.state() == MemberState.ALIVE && !member.id().equals(self.id()));
            registry.tick(isAlone, life.nanoTime());
            if (!registry.addresses().equals(registered)) {
                registered = registry.addresses();
                protocol.discovery().allowFurther(registered.size());
                protocol.useSeeds(registered.stream().map(GossipAddress::parse).toList(), life.nanoTime());
            }
            perform(protocol.tick(life.nanoTime()));
        }

        private void perform(List<Effect> effects) {
            if (effects.stream().anyMatch(Effect.MemberChanged.class::isInstance)) {
                members = protocol.members();
            }
            for (Effect effect : effects) {
                if (effect instanceof Effect.Send send) {
                    Envelope packet = codec.envelope(send.packet());
                    world.after(
                            delay(),
                            () -> find(send.to())
                                    .filter(other -> other.opens(secret))
                                    .ifPresent(
                                            other -> other.perform(other.protocol.receive(packet, life.nanoTime()))));
                } else if (effect instanceof Effect.Exchange exchange) {
                    Envelope request = codec.envelope(exchange.request());
                    life.schedule(delay().multipliedBy(3), () -> ask(exchange, request));
                } else if (effect instanceof Effect.MemberChanged changed) {
                    host.memberChanged(changed.before(), changed.now());
                } else if (effect instanceof Effect.ClusterMet met) {
                    host.clusterMet(met.other(), met.card());
                } else if (effect instanceof Effect.Departed) {
                    life.execute(() -> departure.complete(true));
                }
            }
            wakeAfter(Longs.constrainToRange(
                    protocol.wakeNanos(life.nanoTime()) - life.nanoTime(), 1, LONGEST_WAIT_NANOS));
        }

        private void ask(Effect.Exchange exchange, Envelope request) {
            Runner other = find(exchange.with()).orElse(null);
            if (other != null && !other.opens(secret)) {
                protocol.refused(exchange);
                return;
            }
            Envelope reply = other == null ? null : other.answer(request);
            life.schedule(
                    routes.swallows(exchange.with().host()) ? CONNECT_TIMEOUT : delay(),
                    () -> perform(protocol.replied(exchange, reply, life.nanoTime())));
        }

        private @Nullable Envelope answer(Envelope request) {
            List<Effect> effects = protocol.answer(request, life.nanoTime());
            Optional<Envelope> reply = effects.stream()
                    .filter(Effect.Answer.class::isInstance)
                    .findFirst()
                    .map(answer -> codec.envelope(((Effect.Answer) answer).reply()));
            perform(effects);
            return reply.orElse(null);
        }

        private boolean opens(String sealedWith) {
            return secret.equals(sealedWith);
        }

        private Optional<Runner> find(GossipAddress address) {
            return routes.listenerAt(address.host())
                    .map(other -> other.runner)
                    .filter(other ->
                            !other.host.silent() && !routes.isCut(self.address().host(), address.host()));
        }

        private Duration delay() {
            return Duration.ofNanos(life.random().nextLong(50_000, 1_100_000));
        }
    }
}

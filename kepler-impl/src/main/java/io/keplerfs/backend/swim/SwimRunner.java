package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link SwimProtocol} on real threads and sockets. One thread owns the protocol, takes all events from one queue, carries
 * out the effects and calls the host. Other threads wait for packets and connections. All decisions are made by the protocol.
 */
final class SwimRunner implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SwimRunner.class);

    /** Packets in the queue. Further ones are dropped, as a full socket buffer would drop them. */
    private static final int MAX_WAITING_PACKETS = 4096;

    /** Events handled before the next tick, so that a flood of packets cannot stop the probes. */
    private static final int EVENTS_PER_TURN = 256;

    /** How late an expired deadline may be noticed. */
    private static final long LONGEST_WAIT_NANOS = Duration.ofMillis(250).toNanos();

    /** The Java runtime caches addresses for longer than that, see {@code networkaddress.cache.ttl}. */
    private static final long RESOLVE_SEEDS_NANOS = Duration.ofSeconds(1).toNanos();

    /** Seeds of a registry that get a hello at the same time. Each silent one holds a thread. */
    private static final int MAX_REGISTERED_AT_ONCE = 256;

    private static final long CLOSE_NANOS = Duration.ofSeconds(5).toNanos();

    private final GossipSockets sockets;
    private final Membership.Local local;
    private final Membership.Host host;
    private final LongSupplier nanoClock;
    private final TrafficCounters counters;
    private final Seal seal;
    private final EnvelopeCodec codec;
    private final TcpExchanges exchanges;
    private final Datagrams datagrams;
    private final SwimTimings timings;
    private final SwimProtocol protocol;
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
    private final AtomicInteger waitingPackets = new AtomicInteger();
    private final CompletableFuture<Void> departure = new CompletableFuture<>();
    private final List<Thread> threads;
    private final List<GossipAddress> seeds;
    private final boolean hasSeedNames;
    private final Optional<ProvidedSeeds> provided;
    private final Optional<ProvidedSeeds> registry;
    private List<GossipAddress> registered = List.of();
    private long resolveSeedsAtNanos;
    private boolean resolvingSeeds;
    private boolean warnedOfFullRoster;
    private volatile List<Membership.Seed> knownSeeds = List.of();
    private volatile List<MemberInfo> members;
    private volatile Map<NodeId, MemberRecord> index = Map.of();
    private volatile boolean closed;

    SwimRunner(
            GossipSockets sockets,
            Membership.Local local,
            Optional<SeedHistory> seedProvider,
            Membership.Host host,
            LongSupplier nanoClock,
            Seal seal,
            TrafficCounters counters) {
        this.sockets = sockets;
        this.local = local;
        this.host = host;
        this.nanoClock = nanoClock;
        this.counters = counters;
        AddressResolver resolver = new AddressResolver(nanoClock);
        this.seal = seal;
        boolean isRegistry = seedProvider
                .filter(source -> source.provider().registersNodes())
                .isPresent();
        codec = new EnvelopeCodec(seal, new DropLog(counters, nanoClock, isRegistry));
        timings = SwimTimings.of(local.network(), local.probeInterval(), local.probeTimeout());
        protocol = new SwimProtocol(local, timings, host::card, codec, nanoClock.getAsLong());
        members = protocol.members();
        seeds = local.seeds().stream().map(GossipAddress::parse).toList();
        hasSeedNames = AddressResolver.hasNames(seeds);
        provided = seedProvider.map(provider -> new ProvidedSeeds(provider, local.threads(), this::seedsChanged));
        registry = isRegistry ? provided : Optional.empty();
        resolveSeedsAtNanos = nanoClock.getAsLong();
        exchanges = new TcpExchanges(codec, resolver, counters, nanoClock, local.threads());
        datagrams = new Datagrams(sockets.udp(), codec, resolver, exchanges, counters);
        threads = List.of(
                local.threads().newThread(NodeFailure.vital(this::run)),
                local.threads().newThread(NodeFailure.vital(() -> datagrams.receive(this::receive))),
                local.threads().newThread(NodeFailure.vital(() -> exchanges.serve(sockets.tcp(), this::answer))));
    }

    void start() {
        threads.forEach(Thread::start);
    }

    List<MemberInfo> members() {
        return members;
    }

    List<Membership.Seed> seeds() {
        return knownSeeds;
    }

    String registryProblem() {
        return registry.filter(any -> isAlone()).map(this::problemOf).orElse("");
    }

    private String problemOf(ProvidedSeeds provider) {
        String problem = provider.problem();
        boolean awaitsEntry = local.self().ownsData()
                && host.card().clusterId().isEmpty()
                && knownSeeds.stream()
                        .noneMatch(seed ->
                                seed.node().equals(Optional.of(local.self().id())))
                && !provider.last().contains(GossipAddress.of(local.self().address()));
        return problem.isEmpty() && awaitsEntry
                ? "the seed provider does not name this node, so it founds no cluster. After an outage of a database, that gives running members time to register again"
                : problem;
    }

    Membership.Report report() {
        long now = nanoClock.getAsLong();
        DetectorStats stats = protocol.detector().stats();
        Map<NodeId, Contact> contacts = new HashMap<>();
        index.forEach((id, each) -> each.contact(now).ifPresent(contact -> contacts.put(id, contact)));
        return new Membership.Report(stats.localHealth, contacts, SwimMetrics.of(counters, stats));
    }

    Duration longestSuspicion() {
        return Duration.ofNanos(timings.longestSuspicionNanos(members.size()));
    }

    void use(Keyring keys) {
        seal.use(keys);
    }

    void cardChanged() {
        events.add(() -> perform(protocol.cardChanged(nanoClock.getAsLong())));
    }

    CompletableFuture<Void> leave() {
        events.add(() -> perform(protocol.leave(nanoClock.getAsLong())));
        return departure;
    }

    // ---- on the thread that owns the protocol

    private void run() {
        runSafely(() -> perform(protocol.begin(nanoClock.getAsLong())));
        try {
            while (!closed) {
                Runnable event = events.poll(waitNanos(), TimeUnit.NANOSECONDS);
                while (host.silent() && !closed) {
                    TimeUnit.NANOSECONDS.sleep(LONGEST_WAIT_NANOS);
                }
                for (int handled = 1; event != null; handled++) {
                    runSafely(event);
                    event = handled < EVENTS_PER_TURN ? events.poll() : null;
                }
                runSafely(this::tick);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } finally {
            provided.ifPresent(ProvidedSeeds::close);
        }
    }

    private long waitNanos() {
        long now = nanoClock.getAsLong();
        long wait = protocol.wakeNanos(now) - now;
        // The protocol wakes at least once a second. Nothing else needs a tick, unless seeds can change or a socket can
        // expire.
        boolean polls = provided.isPresent() || hasSeedNames || exchanges.hasOpenSockets();
        return Math.max(0, polls ? Math.min(wait, LONGEST_WAIT_NANOS) : wait);
    }

    private static void runSafely(Runnable event) {
        try {
            event.run();
        } catch (RuntimeException bug) {
            // The membership must survive bugs. The protocol repeats what was lost.
            log.error("a membership event failed. Continuing with the next one", bug);
        }
    }

    private void tick() {
        long now = nanoClock.getAsLong();
        exchanges.closeOverdue(now);
        provided.ifPresent(provider -> provider.tick(isAlone(), now));
        if (registry.isPresent()) {
            useRegistered(registry.get().toGreet(), now);
        } else if ((provided.isPresent() || !seeds.isEmpty()) && !resolvingSeeds && now - resolveSeedsAtNanos >= 0) {
            resolveSeeds(now);
        }
        perform(protocol.tick(now));
        knownSeeds =
                protocol.discovery().seeds().stream().map(this::recognizeSelf).toList();
    }

    /** Behind NAT, a node may be unable to reach the address that it has registered. */
    private Membership.Seed recognizeSelf(Membership.Seed seed) {
        boolean isOwnAndSilent = registry.isPresent()
                && seed.node().isEmpty()
                && !seed.refuses()
                && seed.address()
                        .equals(GossipAddress.of(local.self().address()).toString());
        return isOwnAndSilent
                ? new Membership.Seed(seed.address(), Optional.of(local.self().id()), false)
                : seed;
    }

    private boolean isAlone() {
        return members.stream()
                .noneMatch(member -> member.state() == MemberState.ALIVE
                        && !member.id().equals(local.self().id()));
    }

    /** Makes room for a hello to each address, which also resolves its name. So a living node never waits behind dead ones. */
    private void useRegistered(List<GossipAddress> addresses, long now) {
        if (!addresses.equals(registered)) {
            registered = addresses;
            int further = Math.min(addresses.size(), MAX_REGISTERED_AT_ONCE);
            exchanges.allowFurther(further);
            protocol.discovery().allowFurther(further);
            protocol.useSeeds(addresses, now);
        }
    }

    /** Looks up the seeds again, because their names may be known late, and may get other addresses. */
    private void resolveSeeds(long now) {
        resolveSeedsAtNanos = now + RESOLVE_SEEDS_NANOS;
        List<GossipAddress> given = provided.map(ProvidedSeeds::last).orElse(seeds);
        if (!AddressResolver.hasNames(given)) {
            protocol.useSeeds(AddressResolver.resolveSeeds(given), now);
            return;
        }
        resolvingSeeds = exchanges.run(() -> {
            List<GossipAddress> addresses = AddressResolver.resolveSeeds(given);
            events.add(() -> {
                resolvingSeeds = false;
                protocol.useSeeds(addresses, nanoClock.getAsLong());
            });
        });
    }

    private void perform(List<Effect> effects) {
        if (effects.stream().anyMatch(Effect.MemberChanged.class::isInstance)) {
            members = protocol.members();
            index = protocol.detector().roster().index();
            warnIfFull();
        }
        effects.forEach(this::perform);
    }

    private void perform(Effect effect) {
        if (effect instanceof Effect.Send send) {
            datagrams.send(send.to(), codec.envelope(send.packet()));
        } else if (effect instanceof Effect.Exchange exchange) {
            exchanges.ask(
                    exchange.with(),
                    codec.envelope(exchange.request()),
                    reply -> events.add(() -> perform(protocol.replied(exchange, reply, nanoClock.getAsLong()))),
                    () -> events.add(() -> protocol.refused(exchange)));
        } else if (effect instanceof Effect.MemberChanged changed) {
            notifyHost(changed);
        } else if (effect instanceof Effect.ClusterEntered entered) {
            log.info(
                    "gossip of {} enters cluster {}",
                    local.self().label(),
                    entered.cluster().map(UUID::toString).orElse("none"));
        } else if (effect instanceof Effect.ClusterMet met) {
            runSafely(() -> host.clusterMet(met.other(), met.card()));
        } else if (effect instanceof Effect.Departed) {
            departure.complete(null);
        }
        // The method answer() handles Effect.Answer.
    }

    private void warnIfFull() {
        if (members.size() > Roster.MAX_MEMBERS && !warnedOfFullRoster) {
            warnedOfFullRoster = true;
            log.warn(
                    "{} members are known, further ones are ignored. Without CLUSTER_SECRET any machine can invent members",
                    members.size());
        }
    }

    private void notifyHost(Effect.MemberChanged changed) {
        MemberInfo now = changed.now();
        log.info(
                "member {} ({} at {}) {}, incarnation {}: {}",
                now.label(),
                now.id(),
                GossipAddress.of(now.address()),
                changed.before() == now.state() ? now.state() : changed.before() + " -> " + now.state(),
                now.incarnation(),
                changed.reason());
        runSafely(() -> host.memberChanged(changed.before(), now));
    }

    // ---- from other threads

    /** Wakes the protocol, whose next tick uses the new answer of the provider. */
    private void seedsChanged() {
        events.add(() -> resolveSeedsAtNanos = nanoClock.getAsLong());
    }

    private void receive(Envelope packet) {
        if (waitingPackets.incrementAndGet() > MAX_WAITING_PACKETS) {
            waitingPackets.decrementAndGet();
            counters.overloaded.increment();
            return;
        }
        events.add(() -> {
            waitingPackets.decrementAndGet();
            perform(protocol.receive(packet, nanoClock.getAsLong()));
        });
    }

    private CompletableFuture<@Nullable Envelope> answer(Envelope envelope) {
        CompletableFuture<@Nullable Envelope> reply = new CompletableFuture<>();
        events.add(() -> {
            try {
                List<Effect> effects = protocol.answer(envelope, nanoClock.getAsLong());
                effects.stream()
                        .filter(Effect.Answer.class::isInstance)
                        .findFirst()
                        .ifPresent(answer -> reply.complete(codec.envelope(((Effect.Answer) answer).reply())));
                perform(effects);
            } finally {
                // Without a reply the waiting thread must not wait until its deadline.
                reply.complete(null);
            }
        });
        return reply;
    }

    /** Idempotent. Waits for the other threads to end. */
    @Override
    public void close() {
        closed = true;
        sockets.close();
        exchanges.close();
        departure.complete(null);
        threads.forEach(Thread::interrupt);
        try {
            for (Thread thread : threads) {
                if (thread != Thread.currentThread()) {
                    thread.join(TimeUnit.NANOSECONDS.toMillis(CLOSE_NANOS));
                }
            }
            if (!exchanges.awaitEnd(CLOSE_NANOS)) {
                log.warn(
                        "gossip connections of {} did not end within 5 s after they were closed",
                        local.self().label());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

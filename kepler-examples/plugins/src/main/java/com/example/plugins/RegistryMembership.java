package com.example.plugins;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds nodes in a table, and needs neither seeds nor a port. In each round a node updates its own row and reads the others. A node
 * whose row stops changing is dead. Only rounds that reach the database count, so its outage changes no state.
 */
public final class RegistryMembership implements Membership {
    private static final Logger log = LoggerFactory.getLogger(RegistryMembership.class);

    private static final int SUSPECT_ROUNDS = 5;
    private static final int DEAD_ROUNDS = 20;

    private final Sql sql;
    private final Map<NodeId, MemberInfo> members = new ConcurrentHashMap<>();
    private volatile Signatures signatures = new Signatures(Keyring.NONE);

    /** Empty until the registry has answered. After that it has at least the row of this node. */
    private volatile Map<NodeId, Row> rows = Map.of();

    private volatile Duration roundTrip = Duration.ZERO;
    private volatile @Nullable Rounds rounds;

    /** A row of the registry. One that was never seen to change may be years old. */
    private record Row(Heartbeat beat, boolean trusted, boolean hasChanged, int silentRounds, long heardNanos) {
        Row after(@Nullable Row before) {
            if (before == null) {
                return this;
            }
            return beat.equals(before.beat)
                    ? new Row(beat, trusted, before.hasChanged, before.silentRounds + 1, before.heardNanos)
                    : new Row(beat, trusted, true, 0, heardNanos);
        }

        MemberState state() {
            if (beat.member().state() == MemberState.LEFT) {
                return MemberState.LEFT;
            }
            if (silentRounds >= DEAD_ROUNDS || !trusted) {
                return MemberState.DEAD;
            }
            return hasChanged && silentRounds < SUSPECT_ROUNDS ? MemberState.ALIVE : MemberState.SUSPECT;
        }

        Seed asSeed(NodeId self) {
            MemberInfo member = beat.member();
            boolean answers = member.id().equals(self) || state() == MemberState.ALIVE;
            return new Seed(
                    member.address().host() + ":" + member.address().gossipPort(),
                    answers ? Optional.of(member.id()) : Optional.empty(),
                    !trusted && silentRounds < DEAD_ROUNDS);
        }
    }

    public RegistryMembership(DataSource pool) {
        this.sql = new Sql(pool);
    }

    @Override
    public int bind(String host, int port) throws IOException {
        sql.createTable(
                "kepler_members (id VARCHAR(36) PRIMARY KEY, heartbeat VARCHAR(4000) NOT NULL, signature VARCHAR(64) NOT NULL)");
        return 0;
    }

    @Override
    public void start(Local local, Host host) {
        use(local.keys());
        members.put(local.self().id(), local.self());
        Rounds started = new Rounds(local, host);
        rounds = started;
        started.thread.scheduleWithFixedDelay(started, 0, local.probeInterval().toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public List<MemberInfo> members() {
        return List.copyOf(members.values());
    }

    @Override
    public List<Seed> seeds() {
        Rounds running = rounds;
        if (running == null || rows.isEmpty()) {
            // With an empty list, the node would found a cluster of its own at once.
            return List.of(new Seed("registry:0", Optional.empty(), false));
        }
        return rows.values().stream().map(row -> row.asSeed(running.self.id())).toList();
    }

    @Override
    public Report report() {
        Rounds running = rounds;
        Map<NodeId, Contact> contacts = new HashMap<>();
        rows.forEach((id, row) -> {
            if (running != null && !id.equals(running.self.id()) && members.containsKey(id)) {
                contacts.put(
                        id,
                        new Contact(Duration.ofNanos(System.nanoTime() - row.heardNanos()), Optional.of(roundTrip)));
            }
        });
        return new Report(0, contacts, List.of());
    }

    /** The next round writes the card. Others would not read it any sooner. */
    @Override
    public void cardChanged() {}

    @Override
    public void use(Keyring keys) {
        signatures = new Signatures(keys);
    }

    @Override
    public void leave(Duration timeout) {
        Rounds running = rounds;
        if (running == null) {
            return;
        }
        running.self = running.self.withState(MemberState.LEFT);
        try {
            running.thread.submit(running).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RejectedExecutionException unheard) {
            log.warn("the other nodes will take this one for dead: {}", unheard.toString());
        }
    }

    @Override
    public void close() {
        Rounds running = rounds;
        if (running != null) {
            running.thread.shutdown();
        }
    }

    /** Talks to the registry and to the host, on one thread. */
    private final class Rounds implements Runnable {
        private final Host host;
        private final Duration interval;
        private final ScheduledExecutorService thread;
        private volatile MemberInfo self;
        private long count;
        private boolean failing;

        Rounds(Local local, Host host) {
            this.host = host;
            this.interval = local.probeInterval();
            this.thread = Executors.newSingleThreadScheduledExecutor(local.threads());
            this.self = local.self();
        }

        @Override
        public void run() {
            if (host.silent()) {
                return;
            }
            try {
                write();
                read();
                for (Row row : rows.values()) {
                    if (!row.beat().member().id().equals(self.id()) && !thread.isShutdown()) {
                        tellHost(row);
                        deleteIfOld(row);
                    }
                }
                failing = false;
            } catch (IOException | RuntimeException failed) {
                if (!failing) {
                    log.warn("the registry does not answer, so all members keep their states", failed);
                }
                failing = true;
            }
        }

        private void write() throws IOException {
            String text = new Heartbeat(self, host.card(), ++count).encode();
            Object[] values = {text, signatures.sign(text), self.id().toString()};
            if (sql.update("UPDATE kepler_members SET heartbeat = ?, signature = ? WHERE id = ?", values) == 0) {
                sql.update("INSERT INTO kepler_members (heartbeat, signature, id) VALUES (?, ?, ?)", values);
            }
        }

        private void read() throws IOException {
            long began = System.nanoTime();
            List<Optional<Row>> found = sql.query("SELECT heartbeat, signature FROM kepler_members", row -> {
                boolean trusted = signatures.accepts(row.getString(1), row.getString(2));
                return Heartbeat.decode(row.getString(1)).map(beat -> new Row(beat, trusted, false, 0, began));
            });
            roundTrip = Duration.ofNanos(System.nanoTime() - began);
            Map<NodeId, Row> next = new HashMap<>();
            // A row that somebody has deleted ages like one that does not change.
            rows.forEach((id, row) -> {
                if (!isOld(row)) {
                    next.put(id, row.after(row));
                }
            });
            found.stream().flatMap(Optional::stream).forEach(row -> {
                NodeId id = row.beat().member().id();
                next.put(id, row.after(rows.get(id)));
            });
            members.keySet().retainAll(next.keySet());
            rows = next;
        }

        private void tellHost(Row row) {
            MemberInfo now = row.beat().member().withState(row.state());
            MemberInfo before = members.get(now.id());
            Optional<UUID> cluster = host.card().clusterId();
            if (!row.trusted()
                    || cluster.isEmpty()
                    || !cluster.equals(row.beat().card().clusterId())) {
                if (before != null) {
                    change(before, before.withState(MemberState.DEAD));
                }
                if (now.state() == MemberState.ALIVE) {
                    host.clusterMet(now, row.beat().card());
                }
            } else if (before == null
                    ? now.state() != MemberState.SUSPECT
                    : now.incarnation() >= before.incarnation()) {
                change(before, now);
            } else if (before != null) {
                // The row is that of an earlier run, for example after a restore of the database.
                change(before, before.withState(MemberState.DEAD));
            }
        }

        private void change(@Nullable MemberInfo before, MemberInfo now) {
            if (!now.equals(before)) {
                members.put(now.id(), now);
                host.memberChanged(before == null ? now.state() : before.state(), now);
            }
        }

        private boolean isOld(Row row) {
            Duration kept = row.state() == MemberState.LEFT ? Duration.ofMinutes(1) : Duration.ofDays(1);
            return interval.multipliedBy(row.silentRounds()).compareTo(kept) > 0;
        }

        private void deleteIfOld(Row row) throws IOException {
            if (isOld(row)) {
                sql.update(
                        "DELETE FROM kepler_members WHERE id = ?",
                        row.beat().member().id().toString());
            }
        }
    }
}

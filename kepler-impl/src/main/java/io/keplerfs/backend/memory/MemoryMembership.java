package io.keplerfs.backend.memory;

import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Knows the members of a {@link MemoryNetwork} without gossip, known members and probe times. Several nodes may have the same
 * address, and then all of them answer there.
 */
final class MemoryMembership implements Membership {
    private final MemoryNetwork network;
    private volatile String address = "";
    private volatile @Nullable StartedMembership started;

    MemoryMembership(MemoryNetwork network) {
        this.network = network;
    }

    @Override
    public int bind(String host, int port) {
        address = host + ":" + port;
        return 0;
    }

    @Override
    public void start(Local local, Host host) {
        StartedMembership starting = new StartedMembership(network, address, local, host);
        started = starting;
        network.add(starting);
    }

    @Override
    public List<MemberInfo> members() {
        StartedMembership running = started;
        return running == null ? List.of() : running.members();
    }

    @Override
    public List<Seed> seeds() {
        StartedMembership running = started;
        return running == null ? List.of() : running.seeds();
    }

    @Override
    public Report report() {
        StartedMembership running = started;
        return running == null ? Report.NONE : running.report();
    }

    @Override
    public void cardChanged() {
        network.cardChanged();
    }

    @Override
    public void use(Keyring keys) {
        StartedMembership running = started;
        if (running == null) {
            throw new IllegalStateException("keys " + keys + " before the membership was started");
        }
        running.use(keys);
        network.cardChanged();
    }

    @Override
    public void leave(Duration timeout) {
        StartedMembership running = started;
        if (running != null) {
            network.leave(running, timeout);
        }
    }

    @Override
    public void close() {
        StartedMembership running = started;
        if (running != null) {
            network.leave(running, Duration.ZERO);
            running.end();
        }
    }
}

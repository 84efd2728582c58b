package io.keplerfs.backend.swim;

import io.keplerfs.SeedProvider;
import io.keplerfs.base.net.SeedHistory;
import java.io.IOException;
import java.util.List;

/** Asks a seed provider as the built-in membership does, but on the thread and by the clock of a simulation. */
public final class SimSeeds {
    private final SeedHistory history;
    private final ProvidedSeeds seeds;

    public SimSeeds(SeedProvider provider) {
        history = new SeedHistory(provider);
        Thread idle = new Thread() {
            @Override
            public synchronized void start() {}
        };
        seeds = new ProvidedSeeds(
                history,
                call -> {
                    call.run();
                    return idle;
                },
                () -> {});
    }

    public SeedHistory history() {
        return history;
    }

    /** Calls the provider if that is due. A node is alone while it knows no other living member. */
    public void tick(boolean alone, long nowNanos) {
        seeds.tick(alone, nowNanos);
    }

    /** The addresses to greet. */
    public List<String> addresses() {
        return seeds.toGreet().stream().map(GossipAddress::toString).toList();
    }

    public String problem() {
        return seeds.problem();
    }

    /** Deregisters the node, as at a clean stop. */
    public void close() {
        try {
            history.close();
        } catch (IOException unreachable) {
            // The row stays, and a real node closes all the same.
        }
    }
}

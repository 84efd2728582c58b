package io.keplerfs.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Runs five nodes without faults, for tests that tell one scenario. Nodes 1 to 3 own every register, and nodes 2 to 4
 * after it has moved.
 */
final class SimCluster {
    static final RegisterKey KEY = new RegisterKey("photos", 0, "sunset.jpg");
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    final SimLoop loop = new SimLoop(1);
    final SimNetwork network = new SimNetwork(loop, Weather.FINE);
    private final List<SimNode> nodes = new ArrayList<>();

    SimCluster() {
        this(PlantedBugs.NONE);
    }

    /** @param skewsMillis how far the wall clocks of the first nodes are ahead */
    SimCluster(PlantedBugs bugs, long... skewsMillis) {
        this(List.of(id(1), id(2), id(3)), List.of(id(2), id(3), id(4)), bugs, skewsMillis);
    }

    /** With other owners before and after the move. */
    SimCluster(List<NodeId> before, List<NodeId> after, PlantedBugs bugs, long... skewsMillis) {
        this(new SimOwnership.Script(KEY, before, after, bugs), skewsMillis);
    }

    private SimCluster(SimOwnership.Script script, long... skewsMillis) {
        List<NodeId> ids = IntStream.rangeClosed(1, 5).mapToObj(SimCluster::id).toList();

        SimNode.World world = new SimNode.World(loop, network, script, Duration.ofMillis(500));
        for (NodeId id : ids) {
            int i = nodes.size();
            long skew = i < skewsMillis.length ? skewsMillis[i] : 0;
            nodes.add(new SimNode(
                    world,
                    id,
                    skew,
                    new SimStore(loop, id, 100_000, script.bugs().disk(), row -> {})));
        }
        pass(Duration.ofMillis(10));
    }

    /** A cluster without ledgers. */
    static SimCluster atLevelSix(PlantedBugs bugs) {
        return withLedgersFrom(SimOwnership.NEVER, bugs);
    }

    static SimCluster atLevelSix() {
        return atLevelSix(PlantedBugs.NONE);
    }

    static SimCluster withLedgersFrom(long stage, PlantedBugs bugs) {
        return new SimCluster(
                new SimOwnership.Script(KEY, List.of(id(1), id(2), id(3)), List.of(id(2), id(3), id(4)), bugs, stage));
    }

    static NodeId id(int node) {
        return new NodeId(new UUID(0, node));
    }

    /** An id that was made when the cluster started. */
    static VersionId version(int number) {
        return VersionId.notBefore(SimLoop.EPOCH_MILLIS, number);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    SimNode node(int number) {
        return nodes.get(number - 1);
    }

    Registers at(int number) {
        return Objects.requireNonNull(node(number).registers());
    }

    void pass(Duration time) {
        loop.runUntil(() -> false, time);
    }

    <T> T await(CompletableFuture<T> future) {
        assertThat(loop.runUntil(future::isDone, Duration.ofMinutes(1))).isTrue();
        return future.join();
    }

    ChangeResult put(int node, int version) {
        return await(putLater(node, version));
    }

    CompletableFuture<ChangeResult> putLater(int node, int version) {
        return at(node).change(
                        KEY,
                        version(version),
                        false,
                        ChangeFunction.overwriteWith(bytes("v" + version)),
                        false,
                        TIMEOUT);
    }

    /** Writes on top of the current value. */
    CompletableFuture<ChangeResult> buildLater(int node, int version, Duration timeout) {
        return at(node).change(KEY, version(version), false, current -> written(version), false, timeout);
    }

    ChangeResult swap(int node, int base, int version) {
        return await(at(node).change(KEY, version(version), false, swap(base, version), false, TIMEOUT));
    }

    static ChangeFunction swap(int base, int version) {
        return onlyOn(version(base), written(version));
    }

    static ChangeFunction onlyOn(VersionId base, ChangeFunction.Write write) {
        return new ChangeFunction() {
            @Override
            public Decision apply(RegisterValue current) {
                return current.id().equals(base) ? write : new Refuse("it is " + current);
            }

            @Override
            public boolean namesItsBase() {
                return true;
            }
        };
    }

    static ChangeFunction.Write written(int version) {
        return new ChangeFunction.Write(bytes("v" + version), false);
    }

    RegisterValue read(int node) {
        return await(at(node).read(KEY, TIMEOUT)).value();
    }

    /** The number of requests of this kind that have arrived so far. */
    long requests(String kind) {
        return loop.trace().stream()
                .filter(line -> line.contains(" > ") && line.contains(" " + kind + " "))
                .count();
    }
}

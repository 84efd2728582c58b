package io.keplerfs.sim;

import static io.keplerfs.sim.ViewScript.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Loses two of five nodes, one after the other, while writes are under way and messages are lost. The operator forces a
 * view of the other three, one of which may crash and restart meanwhile. Then the lost nodes return. More seeds:
 * {@code -Dseeds=500}.
 */
@Tag("busy")
@Tag("long")
class ForcedViewTest {
    private static final int SEEDS = 6;
    private static final int SIZE = 5;
    private static final int SURVIVORS = 3;
    private static final int SHARDS = 8;
    private static final int[] ALL = IntStream.range(0, SIZE).toArray();
    private static final int WRITES = 16;
    private static final Duration NEVER = Duration.ofDays(1);
    /** Longer than any call takes. */
    private static final Duration QUIET = Duration.ofSeconds(6);

    @Test
    @Tag("gate")
    @Tag("seeds")
    void aForcedViewServesTheDataOfEverySurvivorAndDoesNotFork() {
        Seeds.each(SEEDS, seed -> assertThat(new Story(seed).wrongAnswers()).isEmpty());
    }

    @Test
    void lostFetchesOfValuesDoNotHoldUpTheMove() {
        assertThat(moveAfterLostFetches()).isLessThan(Duration.ofSeconds(15));
    }

    @Test
    void withALongTimeoutTheyDo() {
        Duration move = Patch.named("LOST_FETCH_WAITS_LONG").plant().call(ForcedViewTest::moveAfterLostFetches);

        assertThat(move).isGreaterThanOrEqualTo(Duration.ofSeconds(30));
    }

    /** Only one survivor has the value, and the first fetch of each other one is lost. Returns the virtual time until the view settles. */
    private static Duration moveAfterLostFetches() {
        ViewScript script = new ViewScript(SIZE, NEVER).form(ALL);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(2)), SIZE);
        script.node(2).crash();
        assertThat(script.put(0, key, "kept")).isInstanceOf(ChangeResult.Done.class);
        script.node(1).crash();
        script.run(QUIET);
        Set<NodeId> fetchers = new HashSet<>();
        script.network()
                .courier((from, to, kind) -> kind == MessageKind.SYNC_VALUES && fetchers.add(from) ? Courier.LOST : 0);

        long began = script.loop().nowNanos();
        script.get(Objects.requireNonNull(script.node(0).viewAdmin()).force(List.of(id(0), id(3), id(4))));
        script.awaitSettled(0, 3, 4);
        Duration move = Duration.ofNanos(script.loop().nowNanos() - began);

        assertThat(fetchers).containsExactlyInAnyOrder(id(3), id(4));
        assertThat(script.read(4, key)).isEqualTo("kept");
        return move;
    }

    @Test
    @Tag("recorded")
    void withoutTheBridgeAForcedViewLosesData() {
        String bug = "FORCES_WITHOUT_BRIDGE";
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), bug);
        Patch.named(bug).plant().run(() -> seeds.hunt(SEEDS * 8L, seed -> new Story(seed).wrongAnswers()));
    }

    /** The run of one seed. */
    private static final class Story {
        private final Random random;
        private final ViewScript script;
        private final List<Integer> order = new ArrayList<>(List.of(0, 1, 2, 3, 4));
        private final Map<RegisterKey, String> expected = new HashMap<>();
        private final List<String> wrong = new ArrayList<>();

        Story(long seed) {
            random = new Random(seed);
            script = new ViewScript(seed, SIZE, NEVER).form(ALL);
            Collections.shuffle(order, random);
        }

        /** Returns the wrong answers. The first three nodes of the order survive. */
        List<String> wrongAnswers() {
            script.network().weather(new Weather(random.nextInt(3) * 0.07, 0.1, 60));
            loseTheOthers();
            for (int shard = 0; shard < SHARDS; shard++) {
                RegisterKey key = key(shard);
                ViewNode newest = Collections.max(
                        order.subList(0, SURVIVORS).stream()
                                .map(number -> script.node(number))
                                .toList(),
                        Comparator.comparing(node -> node.accepted(key)));
                expected.put(key, newest.text(key));
            }
            force();
            script.awaitSettled(order.get(0), order.get(1), order.get(2));
            compare(order.get(random.nextInt(SURVIVORS)));

            order.subList(SURVIVORS, SIZE).forEach(lost -> {
                script.node(lost).start();
                script.run(Duration.ofMillis(random.nextInt(3_000)));
            });
            script.awaitSettled(ALL);
            compare(random.nextInt(SIZE));
            wrong.addAll(script.forks);
            return wrong;
        }

        private static RegisterKey key(int shard) {
            return new RegisterKey("photos", shard, "sunset.jpg");
        }

        private void loseTheOthers() {
            int alive = SIZE;
            for (int write = 1; write <= WRITES; write++) {
                script.beginPut(order.get(random.nextInt(alive)), key(random.nextInt(SHARDS)), "write " + write);
                script.run(Duration.ofMillis(random.nextInt(150)));
                if (write % (WRITES / (SIZE - SURVIVORS)) == 0) {
                    script.node(order.get(--alive)).crash();
                }
            }
            script.run(QUIET);
        }

        private void force() {
            ViewNode asked = script.node(order.get(0));
            ViewNode other = script.node(order.get(1));
            boolean falls = random.nextBoolean();
            boolean forced = false;
            // The operator is refused if the answer of a survivor is lost, and tries again.
            while (!forced) {
                ViewAdmin viewAdmin = Objects.requireNonNull(asked.viewAdmin());
                CompletableFuture<View> answer = viewAdmin.force(
                        order.subList(0, SURVIVORS).stream().map(ViewScript::id).toList());
                script.await(answer::isDone);
                forced = !answer.isCompletedExceptionally();
            }
            if (falls) {
                script.run(Duration.ofMillis(random.nextInt(800)));
                other.crash();
                script.run(Duration.ofMillis(random.nextInt(3_000)));
                other.start();
            }
        }

        private void compare(int reader) {
            expected.forEach((key, text) -> {
                String[] read = {""};
                for (int attempt = 0; attempt < 20; attempt++) {
                    read[0] = script.read(reader, key);
                    if (read[0].isEmpty() || read[0].startsWith("write ")) {
                        break;
                    }
                }
                if (!read[0].equals(text)) {
                    wrong.add("shard " + key.shard() + " is '" + read[0] + "' through n" + reader + ", a survivor had '"
                            + text + "'");
                }
            });
        }
    }
}

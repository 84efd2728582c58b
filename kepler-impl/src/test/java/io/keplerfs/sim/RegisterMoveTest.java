package io.keplerfs.sim;

import static io.keplerfs.sim.ViewScript.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves registers that hold content: once, under the bandwidth limit, and off their former owners. */
@Tag("busy")
@Tag("long")
class RegisterMoveTest {
    private static final Duration NEVER = Duration.ofDays(1);
    private static final String CONTENT = "x".repeat(60_000);

    /** They take two minutes at the limit. */
    private static final int FILES = 200;

    private static final long BYTES = (long) FILES * CONTENT.length();

    private static Ownership known(ViewScript script, int node) {
        return Objects.requireNonNull(script.node(node).ownership());
    }

    /** Writes files into the shard of this key. */
    private static List<RegisterKey> fill(ViewScript script, RegisterKey shard) {
        List<RegisterKey> keys = IntStream.range(0, FILES)
                .mapToObj(i -> new RegisterKey(shard.bucket(), shard.shard(), "file " + i))
                .toList();
        keys.forEach(key -> assertThat(script.put(1, key, CONTENT)).isInstanceOf(ChangeResult.Done.class));
        return keys;
    }

    /** Starts the node, and waits until ownership moves to it. */
    private static void beginJoin(ViewScript script, int node) {
        script.hidden.remove(id(node));
        script.node(node).start();
        script.await(() -> script.node(node).ownership() != null
                && known(script, node).newest().has(id(node)));
    }

    private static long moved(ViewScript script) {
        return script.network().bytes(MessageKind.SYNC_PULL) + script.network().bytes(MessageKind.SYNC_VALUES);
    }

    @Test
    void aReplacementGetsEachByteOnceAndUnderTheLimitWhileCallsGoOn() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        List<RegisterKey> keys = fill(script, ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4));
        script.node(0).crash();
        long before = moved(script);
        beginJoin(script, 3);

        script.run(Duration.ofSeconds(100));
        assertThat(moved(script) - before).isBetween(90 * ViewNode.BYTES_PER_SECOND, 110 * ViewNode.BYTES_PER_SECOND);
        assertThat(script.put(1, keys.get(0), "meanwhile")).isInstanceOf(ChangeResult.Done.class);
        assertThat(script.read(3, keys.get(99))).isEqualTo(CONTENT);
        script.await(() -> known(script, 3).next().isEmpty());

        assertThat(moved(script) - before).isBetween(BYTES, BYTES * 11 / 10);
        assertThat(script.node(3).text(keys.get(0))).isEqualTo("meanwhile");
        assertThat(keys.stream().skip(1).filter(key -> script.node(3).text(key).equals(CONTENT)))
                .hasSize(FILES - 1);
    }

    /** Owner 2 has missed the last write. Its value reaches the new owner first, while the page of owner 1 waits. */
    private static String valueOfNewOwner() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4);
        script.put(0, key, "old");
        script.network().courier((from, to, kind) -> to.equals(id(2)) ? Courier.LOST : 0);
        script.put(0, key, "new");
        script.node(0).crash();
        script.network().courier((from, to, kind) -> switch (kind) {
            case SYNC_PULL -> to.equals(id(1)) ? 1000 : 0;
            case SYNC_VALUES -> 2000;
            default -> 0;
        });
        beginJoin(script, 3);
        script.await(() -> known(script, 3).next().isEmpty());
        return script.node(3).text(key);
    }

    @Test
    void aNewOwnerEndsWithTheNewestValueOfAMajority() {
        assertThat(valueOfNewOwner()).isEqualTo("new");
    }

    @Test
    void aValueIsLostIfItsBallotIsMergedAloneOrAnotherFetchStandsForIt() {
        assertThat(Patch.named("TAKES_BALLOT_WITHOUT_VALUE").plant().call(RegisterMoveTest::valueOfNewOwner))
                .isEmpty();
        assertThat(Patch.named("TRUSTS_OTHER_FETCH").plant().call(RegisterMoveTest::valueOfNewOwner))
                .isEqualTo("old");
    }

    @Test
    void aValueComesFromAnotherOwnerIfTheFirstOneFallsSilent() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4);
        script.put(0, key, "kept");
        script.network().courier((from, to, kind) -> switch (kind) {
            case SYNC_PULL -> to.equals(id(0)) ? 0 : 1000;
            case SYNC_VALUES -> to.equals(id(0)) ? Courier.LOST : 0;
            default -> 0;
        });

        beginJoin(script, 3);
        script.awaitSettled(0, 1, 2, 3);

        assertThat(script.node(3).text(key)).isEqualTo("kept");
    }

    /** Node 1 dies while node 4 joins, so the move cannot end without all the content. */
    private static boolean isEvictedDuringSlowMove(Duration evictAfter) {
        ViewScript script = new ViewScript(5, evictAfter).form(0, 1, 2, 3);
        fill(script, ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(4)), 5));
        beginJoin(script, 4);
        script.run(Duration.ofSeconds(5));
        script.node(1).crash();
        if (evictAfter.equals(NEVER)) {
            Objects.requireNonNull(script.node(0).viewAdmin()).evict(id(1));
        }
        script.run(Duration.ofSeconds(25));
        return !known(script, 0).newest().has(id(1));
    }

    private static List<Boolean> evictionsDuringSlowMoves() {
        return List.of(isEvictedDuringSlowMove(Duration.ofSeconds(10)), isEvictedDuringSlowMove(NEVER));
    }

    @Test
    void aSlowMoveHoldsUpNeitherAnEvictionThatIsDueNorOneOfTheOperator() {
        assertThat(evictionsDuringSlowMoves()).containsExactly(true, true);
        assertThat(Patch.named("NEVER_HURRIES").plant().call(RegisterMoveTest::evictionsDuringSlowMoves))
                .containsExactly(false, false);
    }

    /** The owners that stay settle the view, and the new one has nothing until a later write. */
    private static List<String> copiesOfFormerOwner() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4);
        script.put(0, key, "third copy");
        script.network()
                .courier((from, to, kind) -> kind == MessageKind.SYNC_PULL && from.equals(id(3)) ? Courier.LOST : 0);
        beginJoin(script, 3);
        script.awaitSettled(0, 1, 2, 3);
        script.run(Duration.ofMinutes(31));
        String whileLacking = script.node(0).text(key);
        script.put(1, key, "later");
        script.run(Duration.ofMinutes(30));
        return List.of(whileLacking, script.node(0).text(key));
    }

    @Test
    void aFormerOwnerKeepsARegisterUntilEveryOwnerHasItOrALaterOne() {
        assertThat(copiesOfFormerOwner()).containsExactly("third copy", "");
        assertThat(Patch.named("FREES_WITHOUT_PROOF").plant().call(RegisterMoveTest::copiesOfFormerOwner))
                .containsExactly("", "");
    }
}

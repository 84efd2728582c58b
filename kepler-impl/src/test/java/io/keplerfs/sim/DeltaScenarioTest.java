package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static io.keplerfs.sim.SimCluster.id;
import static io.keplerfs.sim.SimCluster.version;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tells scenarios of writes that travel as deltas. Each goes well, and goes wrong with one rule broken. */
@Tag("long")
@Tag("busy")
class DeltaScenarioTest {
    private static final int PART_BYTES = 2_000;

    @Test
    void anOwnerThatHasMissedAWriteGetsTheWholeValue() {
        assertThat(isSoundAfterAMissedWrite()).isTrue();
        assertThat(Patch.named("DELTA_ON_ANY_BASE").plant().call(DeltaScenarioTest::isSoundAfterAMissedWrite))
                .isFalse();
    }

    private static boolean isSoundAfterAMissedWrite() {
        SimCluster cluster = new SimCluster();
        replace(cluster, 1);
        cluster.network.courier((from, to, kind) -> to.equals(id(3)) ? Courier.LOST : 0);
        replace(cluster, 2);
        cluster.network.courier((from, to, kind) -> 0);
        cluster.await(prepend(cluster, 1, 3, true));
        return has(cluster, 3, Bytes.concat(part(3), part(2)));
    }

    @Test
    void anOwnerWithADamagedBaseGetsTheWholeValue() {
        assertThat(isSoundAfterDamage()).isTrue();
        assertThat(Patch.named("DELTA_WITHOUT_CHECKSUM").plant().call(DeltaScenarioTest::isSoundAfterDamage))
                .isFalse();
    }

    private static boolean isSoundAfterDamage() {
        SimCluster cluster = new SimCluster();
        replace(cluster, 1);
        cluster.await(cluster.node(3).store().write(tables -> {
            RegisterRow row = tables.register(KEY);
            byte[] value = row.value().clone();
            value[value.length - 100] ^= 1;
            tables.putRegister(new RegisterRow(KEY, row.promised(), row.accepted(), value, row.memory()));
            return true;
        }));
        cluster.await(prepend(cluster, 1, 2, true));
        return has(cluster, 3, Bytes.concat(part(2), part(1)));
    }

    @Test
    void aDeltaOfAnOwnerThatIsBehindUndoesNoWrite() {
        assertThat(keepsTheWriteThatItsNodeHasMissed()).isTrue();
        assertThat(Patch.named("DELTA_DROPS_ITS_CONDITION")
                        .plant()
                        .call(DeltaScenarioTest::keepsTheWriteThatItsNodeHasMissed))
                .isFalse();
    }

    private static boolean keepsTheWriteThatItsNodeHasMissed() {
        SimCluster cluster = new SimCluster();
        replace(cluster, 1);
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? Courier.LOST : 0);
        replace(cluster, 2);
        cluster.network.courier((from, to, kind) -> 0);
        cluster.await(prepend(cluster, 1, 3, false));
        return Arrays.equals(cluster.read(5).payload(), Bytes.concat(part(3), part(2)));
    }

    @Test
    void aPrependSendsOnlyItsNewBytes() {
        assertThat(bytesOfAPrepend()).isBetween(2L * PART_BYTES, 3L * PART_BYTES);
    }

    private static long bytesOfAPrepend() {
        SimCluster cluster = new SimCluster();
        replace(cluster, 1);
        long before = cluster.network.bytesBetweenNodes();
        cluster.await(prepend(cluster, 1, 2, true));
        return cluster.network.bytesBetweenNodes() - before;
    }

    @Test
    void aWriteWhoseDeltaWasDeliveredStaysInDoubt() {
        assertThat(isInDoubtAfterTheLinksBreak()).isTrue();
        assertThat(Patch.named("UNSENT_VALUE_EXCLUDES_DELTA")
                        .plant()
                        .call(DeltaScenarioTest::isInDoubtAfterTheLinksBreak))
                .isFalse();
    }

    /** Only owner 1 has the base. Its links break while its deltas are on their way. */
    private static boolean isInDoubtAfterTheLinksBreak() {
        SimCluster cluster = new SimCluster();
        cluster.network.courier((from, to, kind) -> to.equals(id(1)) ? 0 : Courier.LOST);
        cluster.await(cluster.at(5)
                .change(KEY, version(1), false, ChangeFunction.overwriteWith(part(1)), false, Duration.ofMillis(50)));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT ? 30 : 0);
        CompletableFuture<ChangeResult> write = prepend(cluster, 1, 2, false);
        cluster.pass(Duration.ofMillis(15));
        cluster.network.cut(id(1), id(2));
        cluster.network.cut(id(1), id(3));
        return cluster.await(write) instanceof ChangeResult.Indeterminate;
    }

    private static byte[] part(int number) {
        byte[] part = new byte[PART_BYTES];
        new Random(number).nextBytes(part);
        return part;
    }

    private static void replace(SimCluster cluster, int number) {
        cluster.await(cluster.at(5)
                .change(KEY, version(number), false, ChangeFunction.overwriteWith(part(number)), false, TIMEOUT));
        cluster.pass(Duration.ofMillis(5));
    }

    private static CompletableFuture<ChangeResult> prepend(SimCluster cluster, int node, int number, boolean toAll) {
        ChangeFunction change = SimClient.likelyToWrite(
                current -> new ChangeFunction.Write(Bytes.concat(part(number), current.payload()), false));
        return cluster.at(node).change(KEY, version(number), false, change, toAll, TIMEOUT);
    }

    private static boolean has(SimCluster cluster, int owner, byte[] payload) {
        RegisterRow row = cluster.await(cluster.node(owner).store().read(tables -> tables.register(KEY)));
        return Arrays.equals(RegisterValue.decode(row.value()).payload(), payload);
    }
}

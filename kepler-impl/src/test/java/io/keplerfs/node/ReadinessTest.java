package io.keplerfs.node;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.NodeHealth;
import io.keplerfs.node.Readiness.Disk;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadinessTest {
    private final FakeNode node = new FakeNode();
    private long nowNanos;

    private static final class FakeNode implements Readiness.Node {
        boolean serves = true;
        boolean isLeaving;
        boolean othersAreStopped;
        Optional<String> work = Optional.empty();

        @Override
        public CompletableFuture<NodeHealth> health(boolean withRedundant) {
            return completedFuture(new NodeHealth(true, serves, serves ? 1 : 0, false, "its health", ""));
        }

        @Override
        public boolean isLeaving() {
            return isLeaving;
        }

        @Override
        public boolean waitsForStoppedMembers() {
            return othersAreStopped;
        }

        @Override
        public CompletableFuture<Optional<String>> unfinishedWork() {
            return completedFuture(work);
        }
    }

    @ParameterizedTest
    @CsvSource({"OF_MEMBER, true", "OF_FORMER_MEMBER, false", "NEW, false"})
    void onlyANodeThatHasKeptItsShareStopsWaitingForADeadMember(Disk disk, boolean getsReady) {
        Readiness readiness = new Readiness(node, disk, () -> nowNanos);
        node.work = Optional.of("no answer from c");
        assertThat(readiness.obstacle().join()).contains("no answer from c");

        nowNanos = (getsReady ? Readiness.RESTART_WAITS : Duration.ofDays(1)).toNanos();

        assertThat(readiness.obstacle().join().isEmpty()).isEqualTo(getsReady);
    }

    @ParameterizedTest
    @CsvSource({"OF_MEMBER, true, true", "OF_FORMER_MEMBER, true, true", "OF_MEMBER, false, false", "NEW, true, false"})
    void onlyAReturningNodeGetsReadyWithoutStoppedMembers(Disk disk, boolean othersAreStopped, boolean getsReady) {
        Readiness readiness = new Readiness(node, disk, () -> nowNanos);
        node.serves = false;
        node.othersAreStopped = othersAreStopped;
        assertThat(readiness.obstacle().join()).contains("its health");

        nowNanos = Readiness.RESTART_WAITS.toNanos();

        assertThat(readiness.obstacle().join().isEmpty()).isEqualTo(getsReady);
    }

    @Test
    void aNodeStaysReadyUntilItLeaves() {
        Readiness readiness = new Readiness(node, Disk.NEW, () -> nowNanos);
        assertThat(readiness.obstacle().join()).isEmpty();

        node.serves = false;
        node.work = Optional.of("no answer from c");
        assertThat(readiness.obstacle().join()).isEmpty();

        node.isLeaving = true;
        assertThat(readiness.obstacle().join()).contains("its health");
    }
}

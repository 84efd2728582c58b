package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.FileInfo;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartChoice;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.lookup.Lister;
import io.keplerfs.files.write.PartUploadRecords;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Breaks an upload in parts at every step. Runs whole nodes under virtual time, with days of ten minutes. */
@Tag("long")
@Tag("busy")
class PartLifeCycleTest {
    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final byte[] WHOLE = Bytes.concat(content(1), content(2));

    private VirtualCluster cluster = new VirtualCluster(3);
    private String key = "a";
    private String id = "";

    PartLifeCycleTest() {
        sendTwoParts();
    }

    private void sendTwoParts() {
        id = cluster.await(cluster.node(1).bucket().beginPartsAsync(key, PLAIN)).id();
        cluster.await(put(2, content(2)));
        cluster.await(put(1, content(1)));
    }

    private PartUpload at(int node) {
        return cluster.node(node).bucket().partUploads().get(key, id);
    }

    private CompletableFuture<PartInfo> put(int number, byte[] content) {
        return at(3).putAsync(number, new ByteArrayInputStream(content), PLAIN);
    }

    private Optional<VersionId> version() {
        return cluster.await(cluster.node(2).bucket().findAsync(key)).map(FileInfo::version);
    }

    /**
     * Tells a story once for each request of a completion through the first node, each time with a new upload. The story begins when
     * that request is sent.
     */
    private void atEveryStep(Consumer<CompletableFuture<FileInfo>> story) {
        Set<MessageKind> steps =
                EnumSet.of(MessageKind.LIST, MessageKind.PIN_STORED, MessageKind.PREPARE, MessageKind.ACCEPT);
        boolean finished = false;
        for (int step = 1; !finished; step++) {
            AtomicInteger left = new AtomicInteger(step);
            cluster.network.courier((from, to, kind) -> {
                if (steps.contains(kind)
                        && from.equals(cluster.node(1).id())
                        && to.equals(cluster.node(2).id())) {
                    left.decrementAndGet();
                }
                return 0;
            });
            CompletableFuture<FileInfo> completion = at(1).completeAsync(PLAIN);
            cluster.until(() -> left.get() <= 0 || completion.isDone());
            finished = completion.isDone();
            story.accept(completion);
            cluster.pass(Duration.ofSeconds(2));
            key = "step-" + step;
            sendTwoParts();
        }
        cluster.await(at(2).abortAsync());
    }

    private <T> Optional<T> outcome(CompletableFuture<T> call) {
        return cluster.await(call.thenApply(Optional::of).exceptionally(failure -> Optional.empty()));
    }

    private void assertStoredSoon(long bytes) {
        cluster.pass(HOUR.multipliedBy(4));
        assertThat(cluster.liveBytes()).isEqualTo(3 * bytes);
    }

    @Test
    void theFileKeepsTheChosenPartsAndNothingElse() {
        List<PartChoice> chosen =
                cluster.await(at(1).partsAsync()).stream().map(PartInfo::choice).toList();
        cluster.await(put(3, content(3)));
        cluster.await(put(3, content(4)));
        cluster.await(at(1).completeAsync(chosen, PLAIN));
        cluster.assertPinned(key, content(2));

        assertStoredSoon(WHOLE.length);
        assertThat(cluster.get(2, key)).isEqualTo(WHOLE);
        cluster.delete(2, key);
        assertStoredSoon(0);
        cluster.pass(DAY.multipliedBy(2));
        assertThat(cluster.failureOf(at(1).infoAsync())).isInstanceOf(NotFoundException.class);
    }

    @Test
    void anotherNodeFinishesWhatADeadOneBegan() {
        atEveryStep(completion -> {
            cluster.node(1).crash();
            cluster.pass(Duration.ofSeconds(1));
            Optional<VersionId> written = version();

            FileInfo file = cluster.await(at(2).completeAsync(PLAIN));

            assertThat(file.version()).isEqualTo(written.orElse(file.version()));
            assertThat(cluster.get(3, key)).isEqualTo(WHOLE);
            cluster.delete(2, key);
            cluster.node(1).restart();
            cluster.pass(Duration.ofMinutes(1));
        });
        // The owners release the pins of a dead node after a day.
        cluster.pass(DAY);
        assertStoredSoon(0);
    }

    /** Without a ledger, the later put leaves the commit in doubt. */
    @Test
    void aFileWhoseCommitIsInDoubtDoesNotComeBack() {
        cluster = new VirtualCluster(3, FormatLevel.SIX);
        sendTwoParts();

        aFileThatWasWrittenAndReplacedDoesNotComeBack();
    }

    @Test
    void aFileThatWasWrittenAndReplacedDoesNotComeBack() {
        atEveryStep(completion -> {
            cluster.node(1).crash();
            cluster.pass(Duration.ofSeconds(1));
            if (version().isPresent()) {
                FileInfo later = cluster.put(3, key, new byte[1]);
                outcome(at(2).completeAsync(PLAIN));
                assertThat(version()).contains(later.version());
            }
            cluster.node(1).restart();
            cluster.pass(Duration.ofMinutes(1));
        });
    }

    @Test
    void aPausedNodeWritesNothingAfterAnAbort() {
        abortDuringPause(PartUploadRecords.LONGEST_COMMIT.plusSeconds(10));
    }

    @Test
    void anAbortWaitsForASlowCommit() {
        abortDuringPause(PartUploadRecords.LONGEST_COMMIT.dividedBy(2));
    }

    private void abortDuringPause(Duration pause) {
        atEveryStep(completion -> {
            cluster.node(1).process.pause(pause);
            boolean aborted =
                    outcome(at(2).abortAsync().thenApply(done -> true)).isPresent();

            outcome(completion);

            assertThat(version().isEmpty()).isEqualTo(aborted);
        });
    }

    @Test
    @Tag("promise")
    void twoCompletionsWriteOneVersion() {
        atEveryStep(completion -> {
            cluster.node(1).process.pause(Duration.ofSeconds(1));

            VersionId second = cluster.await(at(2).completeAsync(PLAIN)).version();

            assertThat(cluster.await(completion).version()).isEqualTo(second);
            assertThat(version()).contains(second);
        });
    }

    @Test
    void aPartThatIsReplacedDuringTheCompletionIsNeverLeftOut() {
        atEveryStep(completion -> {
            cluster.node(1).process.pause(Duration.ofSeconds(1));
            outcome(put(2, content(3)));

            outcome(completion).ifPresent(file -> assertThat(file.sizeBytes()).isEqualTo(WHOLE.length));
        });
    }

    @Test
    void aCompletionThatEndsNearItsDeadlineLeavesTheUploadUnlocked() {
        int written = 0;
        for (int millis = 100; millis <= 500; millis += 40) {
            int delay = millis;
            cluster.network.courier(
                    (from, to, kind) -> from.equals(cluster.node(1).id())
                                    && !to.equals(from)
                                    && (kind == MessageKind.PREPARE || kind == MessageKind.ACCEPT)
                            ? delay
                            : 0);
            CompletableFuture<FileInfo> slow = at(1).completeAsync(PLAIN.withTimeout(Duration.ofSeconds(1)));
            boolean isWritten = outcome(slow).isPresent();
            cluster.pass(Duration.ofSeconds(3));
            cluster.network.courier((from, to, kind) -> 0);

            CompletableFuture<FileInfo> next = at(2).completeAsync(PLAIN);
            cluster.pass(Duration.ofSeconds(1));

            if (isWritten) {
                assertThat(next).as("with a delay of %d ms", delay).isCompleted();
                written++;
            }
            cluster.await(next);
            key = "delay-" + delay;
            sendTwoParts();
        }
        assertThat(written).isPositive();
    }

    @Test
    void aPartThatArrivesAfterTheAbortIsRefusedAndSwept() {
        cluster.node(3).readDelay = Duration.ofMillis(500);
        CompletableFuture<PartInfo> late = put(3, content(3));
        cluster.pass(Duration.ofMillis(300));

        cluster.await(at(1).abortAsync());

        assertThat(cluster.failureOf(late)).isInstanceOf(NotFoundException.class);
        assertStoredSoon(0);
    }

    @Test
    void anUploadExpiresSevenDaysAfterItsLastPart() {
        cluster.pass(DAY.multipliedBy(2));
        cluster.await(put(2, content(2)));
        cluster.pass(DAY.multipliedBy(6));
        assertStoredSoon(WHOLE.length);

        cluster.pass(DAY);

        assertThat(cluster.failureOf(at(1).infoAsync())).isInstanceOf(NotFoundException.class);
        assertStoredSoon(0);
    }

    @Test
    void hundredsOfPartsSurviveAChangeOfOwners() {
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        for (int number = 1; number <= Lister.BATCH + 10; number++) {
            byte[] part = Arrays.copyOf(content(number), 1 + number % 7);
            cluster.await(put(number, part));
            expected.writeBytes(part);
        }
        cluster.join();

        cluster.await(at(4).completeAsync(PLAIN));

        assertThat(cluster.get(2, key)).isEqualTo(expected.toByteArray());
    }
}

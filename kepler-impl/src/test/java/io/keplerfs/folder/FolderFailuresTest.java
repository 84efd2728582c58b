package io.keplerfs.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How a call goes on, stops and is repeated. */
class FolderFailuresTest extends FolderCase {
    private static String[] numbers(int count) {
        return IntStream.range(0, count).mapToObj(String::valueOf).toArray(String[]::new);
    }

    @Test
    void filesAreOnTheirWayTogether() throws IOException {
        CyclicBarrier all = new CyclicBarrier(4);

        disturbed("put", key -> all.await(30, TimeUnit.SECONDS))
                .upload(write(work, numbers(8)), heard.withParallelism(4));

        assertThat(keys()).hasSize(8);
    }

    @Test
    void aSyncGoesOnPastAFailureAndDeletesOnlyWhenARepetitionSucceeds() throws IOException {
        write(work, "a", "b", "c");
        store("top/extra");
        Folder failing = disturbed("put", key -> {
            if (key.equals("top/b")) {
                throw new UncheckedIOException(new IOException("input/output error"));
            }
        });

        assertThat(incomplete(() -> failing.syncFrom(work, DELETE)))
                .hasMessageEndingWith(
                        "1 of 3 files failed, so nothing was deleted. The first is 'b': input/output error");
        assertThat(keys()).containsExactly("top/a", "top/c", "top/extra");

        assertThat(folder.syncFrom(work, DELETE)).isEqualTo(new FolderReport(1, 1, 2, 1, 0, 0, List.of()));
    }

    @Test
    void theReportListsOnlyTheFirstFailures() {
        Folder failing = disturbed("delete", key -> {
            throw new CorruptFileException("damaged");
        });

        FolderReport report =
                incomplete(() -> failing.delete(List.of(numbers(1200)), heard)).report();

        assertThat(report.failed()).isEqualTo(1200).isEqualTo(results.size());
        assertThat(report.failures()).hasSize(FolderReport.MAX_FAILURES);
    }

    @Test
    void aCallStopsEarlyIfTheClusterRefusesEveryFile() {
        for (IOException refusal :
                List.of(new ForbiddenException("no right"), new UnavailableException("away", Duration.ZERO, null))) {
            Folder refusing = disturbed("delete", key -> {
                throw refusal;
            });

            FolderException failure = incomplete(() -> refusing.delete(List.of(numbers(1000))));

            assertThat(failure.stoppedEarly()).isTrue();
            assertThat(failure.getCause()).isSameAs(refusal);
            assertThat(failure.report().failed()).isLessThan(100);
        }
    }

    @Test
    void aFileThatABusyNodeRefusesIsSentAgain() throws IOException {
        Set<String> refused = ConcurrentHashMap.newKeySet();
        Folder busy = disturbed("put", key -> {
            if (refused.add(key)) {
                throw new UnavailableException("busy", Duration.ZERO, null);
            }
        });

        assertThat(busy.upload(write(work, numbers(40))).transferred()).isEqualTo(40);
    }

    @Test
    void onlyTheDeletesOfABatchThatABusyNodeRefusesAreSentAgain() throws IOException {
        store("top/a", "top/b", "top/c");
        List<String> sent = new CopyOnWriteArrayList<>();
        Folder busy = disturbed("delete", key -> {
            sent.add(key);
            if (sent.size() == 2) {
                throw new UnavailableException("busy", Duration.ZERO, null);
            }
        });

        assertThat(busy.delete(List.of("a", "b", "c")).deleted()).isEqualTo(3);
        assertThat(sent).containsExactly("top/a", "top/b", "top/c", "top/b");
    }

    @Test
    void anInterruptEndsAllWorkAndLeavesNoHalfFile() throws IOException {
        Files.writeString(write(work.resolve("source"), "a").resolve("large"), "x".repeat(1 << 20));
        folder.upload(work.resolve("source"));
        Thread caller = Thread.currentThread();
        AtomicInteger opened = new AtomicInteger();
        FolderOptions cancelling = heard.withParallelism(1).withProgress(progress -> {
            if (progress.doneBytes() > 1) {
                caller.interrupt();
                Thread.currentThread().interrupt();
            }
        });

        FolderException failure = incomplete(
                () -> disturbed("open", key -> opened.incrementAndGet()).download(work.resolve("copy"), cancelling));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(opened).hasValue(2);
        assertThat(failure).hasCauseInstanceOf(InterruptedIOException.class);
        assertThat(contents(work.resolve("copy"))).containsOnlyKeys("a");
        assertThat(folder.syncTo(work.resolve("copy")).transferred()).isOne();
    }

    @Test
    void anInterruptReachesWorkersThatWait() throws IOException {
        Thread caller = Thread.currentThread();
        Folder hanging = disturbed("put", key -> {
            caller.interrupt();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException cancelled) {
                throw new UnavailableException("interrupted");
            }
        });
        write(work, "a");

        assertThat(incomplete(() -> hanging.upload(work)).stoppedEarly()).isTrue();
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void theExceptionOfAListenerEndsTheCall() throws IOException {
        RuntimeException enough = new IllegalStateException("enough");
        FolderOptions throwing = heard.withParallelism(1).withResults(result -> {
            throw enough;
        });
        write(work, numbers(10));

        assertThatThrownBy(() -> folder.upload(work, throwing)).isSameAs(enough);
        assertThat(keys()).hasSize(1);
    }

    @Test
    void theTemporaryFileOfAKilledDownloadIsNeverUploadedAndLaterRemoved() throws IOException {
        String abandoned = ".kepler-" + UUID.randomUUID() + ".part";
        String running = ".kepler-" + UUID.randomUUID() + ".part";
        write(work, "a", abandoned, running);
        for (Path part : List.of(work.resolve(abandoned), work.resolve(running))) {
            Files.setLastModifiedTime(part, FileTime.fromMillis(0));
        }

        assertThat(folder.upload(work).skipped()).isEqualTo(2);
        try (FileChannel inUse = FileChannel.open(work.resolve(running), StandardOpenOption.WRITE)) {
            inUse.lock();
            folder.download(work);
        }

        assertThat(keys()).containsExactly("top/a");
        assertThat(contents(work)).containsOnlyKeys("a", running);
    }
}

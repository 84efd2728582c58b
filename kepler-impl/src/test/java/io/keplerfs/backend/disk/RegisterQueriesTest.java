package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static io.keplerfs.backend.disk.LogFixture.key;
import static io.keplerfs.backend.disk.LogFixture.put;
import static io.keplerfs.backend.disk.LogFixture.row;
import static io.keplerfs.backend.disk.LogFixture.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests who answers a query of one register, and that the cache never differs from the table. */
class RegisterQueriesTest {
    @TempDir
    private Path home;

    private DiskStore store;

    @BeforeEach
    void open() throws IOException {
        store = LogFixture.reopen(home.resolve("data"));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void restart() throws IOException {
        close();
        open();
    }

    private CompletableFuture<String> value(int i) {
        return store.readRegister(
                key(i), true, tables -> new String(tables.register(key(i)).value(), StandardCharsets.UTF_8));
    }

    private boolean isAnsweredByTheCaller(int i, boolean withValue) {
        Thread answering = done(store.readRegister(key(i), withValue, tables -> {
            tables.register(key(i));
            tables.pendingWrites(key(i));
            return Thread.currentThread();
        }));
        return answering.equals(Thread.currentThread());
    }

    @Test
    void theCallerAnswersForARegisterThatWasWrittenOrRead() throws IOException {
        put(store, row(1, 5, "one"));
        assertThat(value(1)).isCompletedWithValue("one");

        restart();
        for (int i = 1; i <= 2; i++) {
            assertThat(isAnsweredByTheCaller(i, true)).isFalse();
            assertThat(isAnsweredByTheCaller(i, true)).isTrue();
        }
        assertThat(value(1)).isCompletedWithValue("one");
        assertThat(value(2)).isCompletedWithValue("");
    }

    @Test
    void theCallerNeverReadsAValueFromTheLog() {
        String value = text("too long for the cache", 200_000);
        put(store, row(1, 5, value));

        assertThat(done(value(1))).isEqualTo(value);
        assertThat(isAnsweredByTheCaller(1, true)).isFalse();
        assertThat(isAnsweredByTheCaller(1, false)).isTrue();
    }

    @Test
    void largeValuesOfNewRegistersPushNoOtherValueOutOfTheCache() {
        put(store, row(0, 5, "in use"));
        for (int i = 1; i <= 40; i++) {
            put(store, row(i, 5, text("medium", 64 << 10)));
        }

        assertThat(isAnsweredByTheCaller(0, true)).isTrue();
        assertThat(isAnsweredByTheCaller(40, true)).isFalse();
        assertThat(isAnsweredByTheCaller(40, true)).as("after one read").isFalse();
        assertThat(isAnsweredByTheCaller(40, true)).isTrue();
    }

    @Test
    void theCallerAnswersWithTheSummaryOfALargeValue() throws IOException {
        for (int ballot = 5; ballot <= 6; ballot++) {
            RegisterRow large = row(1, ballot, text(ballot + " is too long for the cache", 200_000));
            put(store, new RegisterRow(key(1), large.promised(), large.accepted(), large.value(), large.memory(), 8));

            assertThat(summary(1)).isCompletedWithValue(ballot + " is too");
            assertThat(done(value(1))).hasSize(large.value().length);
        }
        restart();
        assertThat(done(summary(1))).startsWith("6 is too");
        assertThat(summary(1)).isCompletedWithValue("6 is too");

        put(store, row(1, 7, "short"));
        assertThat(summary(1)).isCompletedWithValue("short");
    }

    @Test
    void aSummaryOrABallotFromTheTableReadsNoContent() throws IOException {
        RegisterRow large = row(1, 5, text("5 is too long for the cache", 200_000));
        RegisterRow listed =
                new RegisterRow(key(1), large.promised(), large.accepted(), large.value(), large.memory(), 8);
        put(store, listed);

        restart();
        assertThat(done(summary(1))).isEqualTo("5 is too");
        assertThat(done(value(1))).hasSize(large.value().length);

        restart();
        RegisterRow seen = done(store.readRegister(key(1), false, tables -> tables.register(key(1))));
        assertThat(seen.accepted()).isEqualTo(large.accepted());
        assertThat(seen.value()).hasSize(8);
        assertThat(summary(1)).isCompletedWithValue("5 is too");

        put(store, row(1, 6, "short"));
        restart();
        assertThat(done(value(1))).isEqualTo("short");
    }

    private CompletableFuture<String> summary(int i) {
        return store.readSummary(
                key(i), tables -> new String(tables.register(key(i)).value(), StandardCharsets.UTF_8));
    }

    @Test
    void aBusyWriterDelaysNoReadOfAnotherRegister() throws IOException {
        put(store, row(1, 5, "in the table"));
        restart();
        put(store, row(2, 5, text("in the log", 200_000)));
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch leave = new CountDownLatch(1);
        LogFixture.write(store, tables -> {
            entered.countDown();
            Uninterruptibles.awaitUninterruptibly(leave);
        });
        Uninterruptibles.awaitUninterruptibly(entered);
        try {
            assertThat(done(value(1))).isEqualTo("in the table");
            assertThat(done(value(2))).startsWith("in the log");
        } finally {
            leave.countDown();
        }
    }

    @Test
    void aRegisterThatOnlyTheReplayHasIsFound() throws IOException {
        put(store, row(1, 5, "one"));
        Path killed = LogFixture.copyOf(home.resolve("data"));
        close();
        store = LogFixture.reopen(killed);

        assertThat(done(value(1))).isEqualTo("one");
    }

    @Test
    void aQueryRunsAgainIfItsRegisterChangesMeanwhile() {
        put(store, row(1, 5, "one"));
        AtomicBoolean changed = new AtomicBoolean();

        RegisterRow seen = done(store.readRegister(key(1), true, tables -> {
            if (!changed.getAndSet(true)) {
                put(store, row(1, 6, "newer"));
            }
            return tables.register(key(1));
        }));

        assertThat(seen.accepted().time()).isEqualTo(6);
    }

    @Test
    void pendingWritesAreSeenAlsoAfterARestart() throws IOException {
        VersionId id = new VersionId(new UUID(0, 1));
        put(store, row(1, 5, "one"));
        done(LogFixture.write(
                store,
                tables -> tables.putPendingWrite(new PendingWriteRow(key(1), id, new Ballot(6, NODE), new byte[1]))));
        for (int run = 0; run < 2; run++) {
            List<PendingWriteRow> seen = done(store.readRegister(key(1), true, tables -> tables.pendingWrites(key(1))));
            assertThat(seen).hasSize(1);
            restart();
        }

        done(LogFixture.write(store, tables -> tables.removePendingWrite(key(1), id)));
        store.metadata().checkpoint();
        done(value(1));
        assertThat(isAnsweredByTheCaller(1, true)).isTrue();
    }

    @Test
    void aClosedStoreAnswersNothing() {
        put(store, row(1, 5, "one"));
        store.close();

        assertThat(failure(value(1))).hasMessageContaining("closed");
    }

    private void damage(String statement) throws IOException {
        done(LogFixture.write(store, tables -> ((SqlTransaction) tables).sql().update(statement)));
        store.metadata().checkpoint();
    }

    @Test
    void aRowThatTheTableHasLostIsNotPromisedFromTheCache() throws IOException {
        RegisterRow row = row(1, 5, "one");
        put(store, row);
        damage("UPDATE files SET key = 'other'");

        Throwable refused = failure(LogFixture.write(store, tables -> tables.putRegister(promising(row, 9))));

        assertThat(refused).hasMessageContaining("is damaged");
    }

    private static RegisterRow promising(RegisterRow row, long time) {
        return new RegisterRow(row.key(), new Ballot(time, NODE), row.accepted(), row.value(), row.memory());
    }

    @Test
    void aReplacementDoesNotTakeBackAPromiseThatTheCacheHasGiven() throws IOException {
        RegisterRow row = row(1, 5, "one");
        put(store, row);
        damage("UPDATE files SET memory = x'04'");
        put(store, promising(row, 9));

        assertThat(done(store.replaceDamaged(promising(RegisterRow.untouched(key(1)), 6))))
                .isFalse();
        assertThat(failure(value(1))).hasMessageContaining("is damaged");
        assertThat(done(store.replaceDamaged(promising(RegisterRow.untouched(key(1)), 10))))
                .isTrue();
    }

    @Test
    void readsBesideWritesAndFailuresAndCommitsNeverGoBack() throws IOException {
        AtomicLong acknowledged = new AtomicLong();
        AtomicBoolean writing = new AtomicBoolean(true);
        CompletableFuture<?> reading = CompletableFuture.runAsync(
                () -> {
                    while (writing.get()) {
                        long least = acknowledged.get();
                        RegisterRow seen = done(store.readRegister(key(1), true, tables -> tables.register(key(1))));
                        assertThat(seen.accepted().time()).isBetween(least, acknowledged.get() + 1);
                        acknowledged.accumulateAndGet(seen.accepted().time(), Math::max);
                    }
                },
                work -> new Thread(work).start());
        try {
            for (int time = 1; time <= 300; time++) {
                put(store, row(1, time, "value " + time));
                acknowledged.accumulateAndGet(time, Math::max);
                if (time % 5 == 0) {
                    failure(LogFixture.write(store, tables -> {
                        tables.putRegister(row(1, 9_999, "undone"));
                        throw new IllegalStateException("undone");
                    }));
                } else if (time % 7 == 0) {
                    store.metadata().checkpoint();
                }
            }
        } finally {
            writing.set(false);
        }
        done(reading);
    }
}

package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.LogFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that the store leaves the content of an outline unread, and still notices damage in all the rest. */
class OutlineTest {
    private static final RegisterKey KEY = LogFixture.key(1);

    @TempDir
    private Path root;

    private DiskStore store;
    private RegisterRow row;

    @BeforeEach
    void putLargeValue() throws IOException {
        store = LogFixture.reopen(root);
        byte[] value = new byte[100_000];
        new Random(1).nextBytes(value);
        row = new RegisterRow(KEY, new Ballot(10, NODE), new Ballot(8, NODE), value, new byte[] {5, 6}, 90);
        LogFixture.put(store, row);
        // The writer would still have the entry in its buffer.
        store.close();
        store = LogFixture.reopen(root);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void flipInEntry(int offset) throws IOException {
        LogSpan span = store.metadata()
                .read(snapshot -> snapshot.tables().registers().find(KEY).span());
        LogFixture.flip(LogFixture.segments(root).get(0), LogSpan.offset(span.position()) + offset);
    }

    private void damage(String change) {
        done(LogFixture.write(store, transaction -> {
            Tables tables = ((SqlTransaction) transaction).tables();
            tables.sql().update("UPDATE files SET " + change);
            tables.registers().cache().clear();
        }));
    }

    private void assertOutlineIsRight() {
        List<RegisterOutline> found = done(store.read(tables ->
                List.of(tables.outline(KEY), tables.outlinesAfter(null, 9).get(0))));
        assertThat(found)
                .usingRecursiveComparison()
                .isEqualTo(List.of(RegisterOutline.of(row), RegisterOutline.of(row)));
    }

    @Test
    void theContentIsNotRead() throws IOException {
        flipInEntry(50_000);

        assertOutlineIsRight();
        assertThat(failure(store.read(tables -> tables.register(KEY)))).hasMessageContaining("damaged");
    }

    @Test
    void aTransactionSeesItsOwnValueAndPromise() {
        row = new RegisterRow(KEY, new Ballot(12, NODE), new Ballot(11, NODE), new byte[70_000], new byte[0], 40);

        RegisterOutline seen = done(store.write(tables -> {
            tables.putRegister(row);
            return tables.outline(KEY);
        }));

        assertThat(seen).usingRecursiveComparison().isEqualTo(RegisterOutline.of(row));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "memory = x'0507'",
                "promised_time = 9",
                "promised_node = zeroblob(16)",
                "accepted_time = 9",
                "accepted_node = zeroblob(16)",
                "listed_bytes = 89",
                "log_bytes = log_bytes - 1",
                "log_position = log_position + 1",
                "checksum = zeroblob(16)",
                "key = 'key-0'"
            })
    void aDamagedRowHasNoOutline(String change) {
        damage(change);

        assertThat(failure(store.read(tables -> tables.outlinesAfter(null, 9)))).hasMessageContaining("damaged");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6})
    void aDamagedFrameIsNoticed(int offset) throws IOException {
        flipInEntry(offset);

        assertThat(failure(store.read(tables -> tables.outline(KEY)))).hasMessageContaining("damaged");
    }

    @Test
    void theLogStandsInForDamagedListedBytes() {
        damage("listed = CAST(substr(listed, 1, 30) || zeroblob(4) || substr(listed, 35) AS BLOB)");

        assertOutlineIsRight();
    }
}

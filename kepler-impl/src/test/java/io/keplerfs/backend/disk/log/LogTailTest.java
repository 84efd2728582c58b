package io.keplerfs.backend.disk.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tears and damages one group in every way, at several places within its sectors. */
class LogTailTest {
    private static final int SECTOR = 512;
    private static final long START = LogSpan.startOf(7);

    private final FileSystem memory = Jimfs.newFileSystem(Configuration.unix());
    private final Path segment = LogFile.segment(memory.getPath("/"), 7);
    private final Random random = new Random(1);
    private int offset;
    private int end;

    @AfterEach
    void close() throws IOException {
        memory.close();
    }

    /** Returns a segment whose last group begins at this offset. */
    private byte[] write(int at, boolean ofZeros, int padding) {
        byte[] value = new byte[1_200];
        if (!ofZeros) {
            random.nextBytes(value);
        }
        LogBatch batch = new LogBatch();
        batch.begin(START + at);
        batch.add(new LogEntry.Accepted(new RegisterKey("photos", 1, "cat"), Ballot.ZERO, value));
        batch.addStatement("DELETE FROM t WHERE a = ?", List.of("b", 0), 1);
        LogTail.countOf(batch.bytes(), START + at).ifPresent(batch::add);
        batch.add(new LogEntry.Commit(START + at, 12, 1));
        offset = at;
        end = at + batch.size();
        return ByteBuffer.allocate(end + padding)
                .put(at, batch.bytes(), 0, batch.size())
                .array();
    }

    private boolean isTorn(byte[] file) throws IOException {
        return LogTail.isTorn(Files.write(segment, file), START + offset);
    }

    @ParameterizedTest
    @CsvSource({"0,false,0", "100,true,0", "510,false,2000", "300,true,2000"})
    void noDamagedByteCountsAsTorn(int at, boolean ofZeros, int padding) throws IOException {
        byte[] whole = write(at, ofZeros, padding);
        for (int hit = offset; hit < end; hit++) {
            for (int wrong : new int[] {0, whole[hit] ^ 1, whole[hit] ^ 0x40, ~whole[hit]}) {
                byte[] file = whole.clone();
                file[hit] = (byte) wrong;
                assertThat(wrong != whole[hit] && isTorn(file))
                        .as("byte %s of %s is %s", hit, end, wrong)
                        .isFalse();
            }
        }
    }

    @Test
    void noSectorOfOtherBytesCountsAsTorn() throws IOException {
        byte[] whole = write(100, false, 2_000);
        for (int sector = 0; sector < end; sector += SECTOR) {
            byte[] other = new byte[SECTOR];
            random.nextBytes(other);
            assertThat(isTorn(ByteBuffer.wrap(whole.clone()).put(sector, other).array()))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"false,0", "true,0", "false,2000", "true,2000"})
    void everyChoiceOfLostSectorsIsTornWhereverTheGroupBegins(boolean ofZeros, int padding) throws IOException {
        for (int at = 0; at < SECTOR; at++) {
            byte[] whole = write(at, ofZeros, padding);
            for (int lost = 1; lost < 1 << ((end + SECTOR - 1) / SECTOR); lost++) {
                byte[] file = whole.clone();
                for (int sector = 0; sector * SECTOR < end; sector++) {
                    if ((lost >> sector & 1) == 1) {
                        Arrays.fill(file, sector * SECTOR, Math.min(end, (sector + 1) * SECTOR), (byte) 0);
                    }
                }
                assertThat(isTorn(file)).as("at %s, sectors %s", at, lost).isTrue();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"0,false", "510,false", "300,true"})
    void aWriteThatStopsEarlyIsTorn(int at, boolean ofZeros) throws IOException {
        byte[] whole = write(at, ofZeros, 0);
        for (int length = offset; length < end; length++) {
            byte[] file = Arrays.copyOf(whole, length);
            assertThat(isTorn(file)).as("%s bytes", length).isTrue();
            assertThat(isTorn(Arrays.copyOf(file, 4_096)))
                    .as("%s bytes before the padding", length)
                    .isEqualTo(length < end - 1);
        }
    }
}

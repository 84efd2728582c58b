package io.keplerfs.work;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptedSpoolTest {
    @Test
    void theDiskGetsNoPlainContentAndARetryReadsItAgain(@TempDir Path directory) throws IOException {
        byte[] content = "planted secret ".repeat(10_001).getBytes(ISO_8859_1);
        Path file = directory.resolve("spool");
        try (EncryptedSpool spool = new EncryptedSpool(FileChannel.open(file, CREATE, READ, WRITE))) {
            for (ByteBuffer rest = ByteBuffer.wrap(content); rest.hasRemaining(); ) {
                spool.append(rest, 1001);
            }
            for (int attempt = 0; attempt < 2; attempt++) {
                try (InputStream in = spool.content()) {
                    assertThat(in.readAllBytes()).isEqualTo(content);
                }
            }
            assertThat(Files.size(file)).isEqualTo(content.length);
            assertThat(Files.readString(file, ISO_8859_1).contains("planted")).isFalse();
        }
    }

    @Test
    void anAbandonedAttemptThatStillReadsTakesNothingFromTheNext() throws IOException {
        byte[] content = "some content ".repeat(1001).getBytes(ISO_8859_1);
        try (EncryptedSpool spool = new EncryptedSpool()) {
            spool.append(ByteBuffer.wrap(content), content.length);
            InputStream abandoned = spool.content();
            InputStream next = spool.content();

            assertThat(abandoned.readNBytes(100)).hasSize(100);
            assertThat(Arrays.mismatch(next.readAllBytes(), content)).isEqualTo(-1);
        }
    }
}

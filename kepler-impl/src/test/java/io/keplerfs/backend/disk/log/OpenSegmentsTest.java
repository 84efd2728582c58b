package io.keplerfs.backend.disk.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class OpenSegmentsTest {
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a deleted file may keep its name while it is open")
    void aSegmentThatIsDeletedWhileAReaderOpensItDoesNotStayOpen(@TempDir Path directory) throws IOException {
        Files.write(LogFile.segment(directory, 7), new byte[100]);
        List<FileChannel> opened = new ArrayList<>();
        AtomicReference<OpenSegments> shared = new AtomicReference<>();
        OpenSegments.Opener besideTheCleaner = file -> {
            opened.add(FileChannel.open(file));
            Files.delete(file);
            shared.get().forget(7);
            return opened.get(0);
        };

        try (OpenSegments segments = new OpenSegments(directory, besideTheCleaner)) {
            shared.set(segments);
            assertThatIOException().isThrownBy(() -> segments.frame(new LogSpan(LogSpan.startOf(7), 50)));

            assertThat(opened).singleElement().returns(false, FileChannel::isOpen);
        }
    }
}

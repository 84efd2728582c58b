package io.keplerfs.work;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SpoolTest {
    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "only /proc shows a file that has no name")
    void theDiskGetsNoPlainContentAndTheLastBlockFreesIt(@TempDir Path temporary) throws IOException {
        Path directory = temporary.toRealPath();
        Spool spool = new Spool(directory);
        long place = spool.write("planted ".repeat(128).getBytes(ISO_8859_1));

        assertThat(Files.readString(openFilesIn(directory).get(0), ISO_8859_1))
                .hasSize(1024)
                .doesNotContain("planted");
        spool.free(place);
        assertThat(openFilesIn(directory)).isEmpty();
    }

    private static List<Path> openFilesIn(Path directory) throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(link -> leadsInto(link, directory)).toList();
        }
    }

    private static boolean leadsInto(Path link, Path directory) {
        try {
            return Files.readSymbolicLink(link).startsWith(directory);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }
}

package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Puts the directory of a cluster back to a backup, while a subscriber keeps its cursor. */
@Tag("long")
@Tag("promise")
class RestoredFeedTest {
    @TempDir
    private Path home;

    private KeplerNode start() throws IOException {
        return KeplerNode.start(KeplerOptions.local("a", home.resolve("data"))
                .httpPort(KeplerOptions.NO_HTTP)
                .build());
    }

    private void copy(String from, String to) throws IOException {
        try (Stream<Path> files = Files.walk(home.resolve(from))) {
            for (Path file : files.toList()) {
                Files.copy(file, home.resolve(to).resolve(home.resolve(from).relativize(file)));
            }
        }
    }

    /** Runs the node for one put, and returns the page behind the cursor. */
    private ChangePage putAndRead(String key, Optional<String> cursor) throws IOException {
        try (KeplerNode node = start()) {
            Bucket bucket = node.cluster().createBucket("data");
            bucket.put(key, new byte[1]);
            return bucket.changePage(cursor);
        }
    }

    @Test
    void aCursorThatIsNewerThanTheBackupExpiresForGood() throws IOException {
        Optional<String> beforeBackup =
                Optional.of(putAndRead("kept", Optional.empty()).cursor());
        copy("data", "backup");
        ChangePage lost = putAndRead("lost", beforeBackup);
        assertThat(lost.changes()).extracting(Change::key).containsExactly("lost");

        MoreFiles.deleteRecursively(home.resolve("data"), RecursiveDeleteOption.ALLOW_INSECURE);
        copy("backup", "data");

        // The time and the number of runs overtake those of the cursor.
        for (String key : List.of("first", "second")) {
            assertThatThrownBy(() -> putAndRead(key, Optional.of(lost.cursor())))
                    .isInstanceOf(PreconditionFailedException.class)
                    .hasMessageContainingAll("restored from a backup", "Begin again without a cursor");
        }
        assertThat(putAndRead("third", beforeBackup).changes())
                .extracting(Change::key)
                .containsExactly("first", "second", "third");
    }
}

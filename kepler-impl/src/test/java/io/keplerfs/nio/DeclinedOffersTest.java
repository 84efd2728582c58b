package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A remote file system avoids the requests that a node would decline, because each waits for the slowest node. */
class DeclinedOffersTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private final AtomicInteger offers = new AtomicInteger();
    private final AtomicInteger lookups = new AtomicInteger();
    private Path root;

    @BeforeEach
    void begin() throws IOException {
        INSTANCES.begin(Instances.Setup.REMOTE);
        Intercepted network = (name, arguments, call) -> {
            if (name.equals("find")) {
                lookups.incrementAndGet();
            } else if (name.equals("changePath")) {
                offers.incrementAndGet();
            }
            return call.run();
        };
        root = new VirtualEnvironment(1, new AtomicLong())
                .fileSystem(network.wrapInner(INSTANCES.bucket))
                .getPath("/");
    }

    @Test
    void aNameThatMayBeMissingIsOfferedOnlyIfItIsAFile() throws IOException {
        assertThat(Files.deleteIfExists(root.resolve("f"))).isFalse();
        Files.copy(new ByteArrayInputStream(new byte[1]), root.resolve("f"), REPLACE_EXISTING);
        assertThat(Files.deleteIfExists(Files.createDirectory(root.resolve("d"))))
                .isTrue();
        assertThat(offers).hasValue(0);

        assertThat(Files.deleteIfExists(root.resolve("f"))).isTrue();
        assertThat(offers).hasValue(1);
        assertThat(INSTANCES.keys()).isEmpty();
    }

    @Test
    void aProgramWhoseFilesExistStopsLookingThemUpUntilOneIsMissing() throws IOException {
        for (int name = 0; name < 20; name++) {
            INSTANCES.bucket.put("f" + name, new byte[0]);
            assertThat(Files.deleteIfExists(root.resolve("f" + name))).isTrue();
        }
        assertThat(lookups).hasValue(4);

        assertThat(Files.deleteIfExists(root.resolve("missing"))).isFalse();
        assertThat(Files.deleteIfExists(root.resolve("missing"))).isFalse();
        assertThat(offers).hasValue(21);
    }

    @Test
    void ofSeveralDeletesThatFailOnlyTheFirstIsOffered() {
        for (String name : List.of("a", "b", "c")) {
            assertThatThrownBy(() -> Files.delete(root.resolve(name))).isInstanceOf(NoSuchFileException.class);
        }

        assertThat(offers).hasValue(1);
    }

    @Test
    void inALargeDirectoryWithoutAMarkerOnlyTheFirstRemovalIsOffered() throws IOException {
        for (int name = 0; name < 40; name++) {
            INSTANCES.bucket.put("d/" + name, new byte[0]);
        }

        Files.delete(root.resolve("d/0"));
        Files.delete(root.resolve("d/1"));
        Files.move(root.resolve("d/2"), root.resolve("2"));

        assertThat(offers).hasValue(1);
        assertThat(INSTANCES.bucket.list("d/")).hasSize(37);
    }
}

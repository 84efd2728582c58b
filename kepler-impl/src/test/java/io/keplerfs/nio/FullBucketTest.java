package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.work.PartBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A full quota of files ends neither a reservation nor a directory, and still refuses everything else. */
@Tag("long")
class FullBucketTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private static void allowFiles(int most) throws IOException {
        Quotas quotas = ClusterAdmin.of(INSTANCES.cluster()).quotas();
        quotas.set(INSTANCES.bucket.name(), Quota.NONE.withFiles(most));
        quotas.count(INSTANCES.bucket.name());
    }

    @ParameterizedTest
    @EnumSource(names = {"EMBEDDED", "REMOTE_VERSIONED"})
    void theLastFilesOfAQuotaAreStoredWhileTheirNamesAreReserved(Instances.Setup setup) throws IOException {
        INSTANCES.begin(setup);
        allowFiles(2);
        List<String> stored = new ArrayList<>();
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("put") && arguments[0] instanceof String key && !ReservedKeys.isReserved(key)) {
                assertThat(INSTANCES.keys()).contains(ReservedKeys.reservationOf(key));
                stored.add(key);
            }
            return call.run();
        });

        try (OutputStream first = Files.newOutputStream(root.resolve("a"), CREATE_NEW);
                OutputStream second = Files.newOutputStream(root.resolve("b"), CREATE_NEW)) {
            first.write(1);
            second.write(2);
        }

        assertThat(stored).containsExactly("b", "a");
        assertThat(INSTANCES.keys()).containsExactly("a", "b");
    }

    @Test
    void theLastFileOfAQuotaMayBeLarge() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        allowFiles(1);

        Files.write(root.resolve("a"), new byte[PartBuffer.MEMORY_BYTES + 1], CREATE_NEW);

        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @Test
    void aReservationIsRenewedInAFullBucketWithVersions() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.VERSIONED);
        allowFiles(1);

        try (OutputStream holder = Files.newOutputStream(root.resolve("a"), CREATE_NEW)) {
            holder.write(1);
            String first = INSTANCES
                    .bucket
                    .find(ReservedKeys.reservationOf("a"))
                    .orElseThrow()
                    .etag();
            Instances.timeOf(root).pause(Duration.ofSeconds(5));

            assertThat(INSTANCES
                            .bucket
                            .find(ReservedKeys.reservationOf("a"))
                            .orElseThrow()
                            .etag())
                    .isNotEqualTo(first);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"EMBEDDED", "REMOTE_VERSIONED"})
    void aDirectoryOutlivesItsLastFileInABucketAboveItsQuota(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        for (String key : List.of("d/a", "x", "y")) {
            INSTANCES.bucket.put(key, new byte[1]);
        }
        allowFiles(1);

        Files.delete(root.resolve("d/a"));

        assertThat(root.resolve("d")).isEmptyDirectory();
    }

    @Test
    void nothingElseGetsSpareRoom() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        INSTANCES.bucket.put("d/a", new byte[1]);
        INSTANCES.bucket.put(ReservedKeys.reservationOf("left"), new byte[0]);
        allowFiles(1);
        List<TestFiles.Action> writes = List.of(
                () -> Files.createDirectory(root.resolve("e")),
                () -> Files.createFile(root.resolve("b")),
                () -> Files.createTempFile(root, "b", ""),
                () -> INSTANCES.bucket.put("d/", new byte[1], PutOptions.ifAbsent()),
                () -> INSTANCES.bucket.put(ReservedKeys.lockOf("b"), new byte[0]));

        for (TestFiles.Action write : writes) {
            assertThatThrownBy(write::run).isInstanceOf(ForbiddenException.class);
        }
    }
}

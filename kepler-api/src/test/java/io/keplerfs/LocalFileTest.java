package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LocalFileTest {
    @TempDir
    private Path directory;

    @Test
    void contentThatBreaksOffLeavesNothingBehind() throws IOException {
        Path target = Files.writeString(directory.resolve("report"), "old");
        InputStream broken = new SequenceInputStream(new ByteArrayInputStream(new byte[100_000]), new InputStream() {
            @Override
            public int read() throws IOException {
                throw new UnavailableException("the owner of chunk 1 went away");
            }
        });

        assertThatThrownBy(() -> LocalFile.replace(target, broken)).isInstanceOf(UnavailableException.class);

        assertThat(target).hasContent("old");
        assertThat(directory).isDirectoryNotContaining(file -> !file.equals(target));
    }

    @Test
    void aNameMayBeAsLongAsTheFileSystemAllows() throws IOException {
        Path target = directory.resolve("n".repeat(255));

        LocalFile.replace(target, new ByteArrayInputStream(new byte[] {1}));

        assertThat(target).hasBinaryContent(new byte[] {1});
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX modes")
    void aLinkAndItsPermissionsStay() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), file);

        LocalFile.replace(link, new ByteArrayInputStream(new byte[] {1}));

        assertThat(link).isSymbolicLink();
        assertThat(file).hasBinaryContent(new byte[] {1});
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs mkfifo")
    void aPipeGetsTheBytesAndStaysAPipe() throws Exception {
        Path pipe = directory.resolve("pipe");
        assumeThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        CompletableFuture<byte[]> reader = CompletableFuture.supplyAsync(() -> {
            try {
                return Files.readAllBytes(pipe);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });

        LocalFile.replace(pipe, new ByteArrayInputStream(new byte[] {1}));

        assertThat(reader).succeedsWithin(DefaultWait.PATIENCE).isEqualTo(new byte[] {1});
        assertThat(Files.readAttributes(pipe, BasicFileAttributes.class).isOther())
                .isTrue();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX owners")
    void rootKeepsOwnerAndGroup() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old and longer");
        assumeThat(Files.getAttribute(file, "unix:uid")).isEqualTo(0);
        Files.setAttribute(file, "unix:uid", 1234);
        Files.setAttribute(file, "unix:gid", 5678);
        for (String mode : new String[] {"rw-r-----", "rw-r--r--"}) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));

            LocalFile.replace(file, new ByteArrayInputStream(new byte[] {1}));

            assertThat(Files.readAttributes(file, "unix:uid,gid"))
                    .containsEntry("uid", 1234)
                    .containsEntry("gid", 5678);
            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString(mode));
            assertThat(file).hasBinaryContent(new byte[] {1});
            assertThat(directory).isDirectoryNotContaining(other -> !other.equals(file));
        }
    }

    @Test
    void anotherGroupGainsNoRight() {
        assertThat(LocalAccess.withoutGroupDifference(PosixFilePermissions.fromString("rw-rw-r-x")))
                .isEqualTo(PosixFilePermissions.fromString("rw-r--r--"));
    }

    @Test
    void aDirectoryIsNotReplaced() {
        assertThatThrownBy(() -> LocalFile.replace(Path.of("/"), InputStream.nullInputStream()))
                .hasMessageContaining("is a directory");
    }
}

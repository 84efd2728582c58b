package io.keplerfs.backend.disk.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.keplerfs.work.PrivateAcl;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses a file system with ACLs and without modes, on which every new file is open to all users. */
class WindowsAclTest {
    private static final AclEntry ALL_USERS = AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPrincipal(() -> "Users")
            .setPermissions(AclEntryPermission.READ_DATA)
            .build();

    private final FileSystem windows = Jimfs.newFileSystem(Configuration.windows().toBuilder()
            .setAttributeViews("basic", "acl")
            .setDefaultAttributeValue("acl:acl", List.of(ALL_USERS))
            .build());
    private final Path root = windows.getPath("C:\\data");

    @AfterEach
    void close() throws IOException {
        windows.close();
    }

    @Test
    void aStartClosesTheDataDirectoryWithAllItsContent() throws IOException {
        Files.createFile(
                Files.createDirectories(root.resolve(DataDirectory.CHUNKS).resolve("00"))
                        .resolve("chunk"));
        Files.createFile(root.resolve(DirectoryLock.FILE));
        Files.setAttribute(Files.createFile(root.resolve("without an ACL")), "acl:acl", List.of());

        ModeCorrection.run(root);

        try (Stream<Path> all = Files.walk(root)) {
            assertThat(all).hasSize(6).allSatisfy(WindowsAclTest::assertPrivate);
        }
        assertThat(aclOf(root.getRoot())).containsExactly(ALL_USERS);
    }

    @Test
    void newDirectoriesAndFilesWithSecretsArePrivate() throws IOException {
        Path key = windows.getPath("C:\\admin.key");

        new FileDisk(false).createDirectory(root);
        PrivateFiles.write(key, "secret");

        assertThat(List.of(root, key, PrivateAcl.createTempFile(root.getRoot(), "profiles")))
                .allSatisfy(WindowsAclTest::assertPrivate);
        assertThat(Files.readString(key)).isEqualTo("secret");
    }

    private static void assertPrivate(Path path) throws IOException {
        assertThat(aclOf(path)).as("%s", path).singleElement().satisfies(entry -> {
            assertThat(entry.type()).isEqualTo(AclEntryType.ALLOW);
            assertThat(entry.principal().getName())
                    .isEqualTo(ProcessHandle.current().info().user().orElse(System.getProperty("user.name")));
            assertThat(entry.permissions()).containsExactlyInAnyOrder(AclEntryPermission.values());
            assertThat(entry.flags())
                    .isEqualTo(
                            Files.isDirectory(path)
                                    ? Set.of(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT)
                                    : Set.of());
        });
    }

    private static List<AclEntry> aclOf(Path path) throws IOException {
        return Files.getFileAttributeView(path, AclFileAttributeView.class).getAcl();
    }
}

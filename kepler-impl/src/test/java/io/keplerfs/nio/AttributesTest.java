package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.folder.Folder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Permissions, owners and times, through moves, copies, writers and folders. */
class AttributesTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static final FileTime TIME = FileTime.from(Instant.parse("2001-02-03T04:05:06.123456789Z"));
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rwx------");
    private static final String ALL = "posix:permissions,owner,group,lastModifiedTime,lastAccessTime,creationTime";

    private static Path describe(Path path) throws IOException {
        UserPrincipalLookupService names = path.getFileSystem().getUserPrincipalLookupService();
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        view.setPermissions(PRIVATE);
        view.setOwner(names.lookupPrincipalByName("ada"));
        view.setGroup(names.lookupPrincipalByGroupName("staff"));
        view.setTimes(TIME, FileTime.fromMillis(2000), FileTime.fromMillis(1000));
        return path;
    }

    private static String summary(Path path) throws IOException {
        PosixFileAttributes found = Files.readAttributes(path, PosixFileAttributes.class);
        return PosixFilePermissions.toString(found.permissions()) + " " + found.owner() + " " + found.group() + " "
                + found.lastModifiedTime().equals(TIME);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "9e107d9d372bb6826bd81d3542a419d6"})
    void movesAndCopiesKeepWhatADiskKeeps(String tagOfS3) throws IOException {
        String etag = FILES.bucket
                .put("a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withTag(tagOfS3)))
                .etag();
        assertThat(summary(FILES.path("a"))).isEqualTo("rw-r--r-- kepler kepler false");
        Map<String, Object> described = Files.readAttributes(describe(FILES.path("a")), ALL);
        assertThat(FILES.bucket.find("a").orElseThrow().etag()).isEqualTo(etag);

        Files.copy(FILES.path("a"), FILES.path("b"), COPY_ATTRIBUTES);
        Files.move(FILES.path("b"), FILES.path("c"));
        Files.move(FILES.path("c"), FILES.path("d"), ATOMIC_MOVE);

        assertThat(Files.readAttributes(FILES.path("d"), ALL))
                .isEqualTo(described)
                .hasSize(6);
        assertThat(summary(FILES.path("d"))).isEqualTo("rwx------ ada staff true");
        assertThat(FILES.bucket.find("d").orElseThrow().notes().tag()).startsWith(tagOfS3);
        assertThat(summary(Files.copy(FILES.path("d"), FILES.path("e")))).isEqualTo("rwx------ kepler kepler false");
        assertThat(summary(Files.writeString(FILES.path("d"), "new"))).isEqualTo("rwx------ ada staff false");
    }

    @Test
    void aMoveKeepsTheTimeOfTheWrite() throws IOException {
        FileInfo first = FILES.bucket.put("a", new byte[1]);
        FileInfo second = FILES.bucket.put("b", new byte[1]);

        Files.move(FILES.path("a"), FILES.path("c"));
        Files.move(FILES.path("b"), FILES.path("d"), ATOMIC_MOVE);

        assertThat(FILES.bucket.find("c").orElseThrow().notes().pairs())
                .containsValue(first.modifiedAt().toString());
        assertThat(FILES.bucket.find("d").orElseThrow().notes().pairs())
                .containsValue(second.modifiedAt().toString());
    }

    @Test
    void aDirectoryWithoutAMarkerTakesAttributesToo() throws IOException {
        FILES.put("a/b");

        assertThat(summary(FILES.path("a"))).isEqualTo("rwxr-xr-x kepler kepler false");
        assertThat(summary(describe(FILES.path("a")))).isEqualTo("rwx------ ada staff true");
    }

    @Test
    void temporaryFilesAndDirectoriesTakePermissions() throws IOException {
        FileAttribute<?> permissions = PosixFilePermissions.asFileAttribute(PRIVATE);

        Path directory = Files.createTempDirectory(FILES.path("/"), "a", permissions);
        Path file = Files.createTempFile(directory, "a", "b", permissions);

        assertThat(Files.getPosixFilePermissions(directory)).isEqualTo(PRIVATE);
        assertThat(Files.getPosixFilePermissions(Files.writeString(file, "text", WRITE)))
                .isEqualTo(PRIVATE);
        assertThat(Files.isExecutable(file)).isTrue();
    }

    @Test
    void aWriterKeepsWhatAnotherProcessSetsMeanwhile() throws IOException {
        try (FileChannel channel = FileChannel.open(FILES.path("a"), CREATE, WRITE)) {
            channel.write(ByteBuffer.allocate(1));
            describe(KeplerFileSystems.of(FILES.bucket).getPath("a"));
        }

        assertThat(summary(FILES.path("a"))).isEqualTo("rwx------ ada staff false");
        assertThat(Files.size(FILES.path("a"))).isOne();
    }

    @Test
    void aNewFileTakesAttributesBeforeItIsStored() throws IOException {
        try (OutputStream out = Files.newOutputStream(FILES.path("a"))) {
            out.write(1);
            describe(FILES.path("a"));
        }

        assertThat(summary(FILES.path("a"))).isEqualTo("rwx------ ada staff true");
    }

    @Test
    void timesAgreeWithThoseOfAFolder(@TempDir Path disk) throws IOException {
        FileTime uploaded = FileTime.fromMillis(5000);
        Files.setLastModifiedTime(Files.createFile(disk.resolve("a")), uploaded);
        Folder.of(FILES.bucket).upload(disk);
        assertThat(Files.getLastModifiedTime(FILES.path("a"))).isEqualTo(uploaded);

        Files.setLastModifiedTime(Files.createFile(FILES.path("b")), FileTime.fromMillis(7000));
        Folder.of(FILES.bucket).download(disk);
        assertThat(Files.getLastModifiedTime(disk.resolve("b")).toMillis()).isEqualTo(7000);
    }

    @Test
    void notesThatOthersHaveWrittenBreakNoLookup() throws IOException {
        Notes odd = Notes.NONE
                .with("nio-permissions", "644")
                .with("folder-modified-at", "today")
                .with("nio-move", "1 open % x");
        FILES.bucket.put("a", new byte[0], PutOptions.defaults().withNotes(odd));

        assertThat(summary(FILES.path("a"))).isEqualTo("rw-r--r-- kepler kepler false");
    }
}

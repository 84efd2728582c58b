package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Copies and moves that fail, race, or cross buckets and clusters. */
class CopyAndMoveTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    @RegisterExtension
    static final TestFiles OTHER_CLUSTER = new TestFiles();

    private static final byte[] CONTENT = TestFiles.random(3 * TestFiles.CHUNK_BYTES);
    private static final PutOptions DESCRIBED =
            PutOptions.defaults().withContentType("text/csv").withMetadata("author", "Ada");

    /** By a caller that may not claim the source, so that it copies and deletes, as between buckets. */
    private static void moveAOverB() throws IOException {
        Intercepted noClaims = (name, arguments, call) -> {
            if (name.equals("Versions.replaceNotes")) {
                throw new ForbiddenException("this key may not change the notes");
            }
            return call.run();
        };
        FileSystem files = KeplerFileSystems.of(
                noClaims.wrap(BucketPath.of(FILES.path("a")).bucket()));
        Files.move(files.getPath("a"), files.getPath("b"), REPLACE_EXISTING);
    }

    private static void assertArrived(Path target) throws IOException {
        assertThat(Files.readAllBytes(target)).isEqualTo(CONTENT);
        assertThat(Files.readAttributes(target, "kepler:contentType,meta:author"))
                .isEqualTo(Map.of("contentType", "text/csv", "meta:author", "Ada"));
    }

    @Test
    void aCopyIntoAnotherBucketReadsNoChunk() throws IOException {
        FILES.bucket.put("a", CONTENT, DESCRIBED);
        FILES.chunkReads.clear();

        Path copy = Files.copy(
                FILES.path("a"), KeplerFileSystems.of(FILES.newBucket()).getPath("b"));

        assertThat(FILES.chunkReads).isEmpty();
        assertArrived(copy);
    }

    @Test
    void aMoveIntoAnotherClusterIsNotMisledByEqualNames() throws IOException {
        FILES.node.cluster().createBucket("twin").put("a", CONTENT, DESCRIBED);
        OTHER_CLUSTER.node.cluster().createBucket("twin").put("a", new byte[1]);
        Path source = KeplerFileSystems.of(FILES.node.cluster().bucket("twin")).getPath("a");
        Path target = KeplerFileSystems.of(OTHER_CLUSTER.node.cluster().bucket("twin"))
                .getPath("a");

        assertArrived(Files.move(source, target, REPLACE_EXISTING));
        assertThat(source).doesNotExist();
    }

    @Test
    void aMoveIntoAnotherClusterKeepsNotesHeadersAndTime() throws IOException {
        Notes notes = Notes.NONE.with("reviewed", "yes").with("s3.content-encoding", "gzip");
        FILES.bucket.put("a", CONTENT, DESCRIBED.withNotes(notes));
        FileTime time = FileTime.fromMillis(1_000_000_000_000L);
        Files.setLastModifiedTime(FILES.path("a"), time);

        assertArrived(Files.move(FILES.path("a"), OTHER_CLUSTER.path("b")));

        assertThat(OTHER_CLUSTER.bucket.find("b").orElseThrow().notes().pairs()).containsAllEntriesOf(notes.pairs());
        assertThat(Files.getLastModifiedTime(OTHER_CLUSTER.path("b"))).isEqualTo(time);
    }

    @Test
    void aSourceThatKeepsChangingIsCopiedIntoAnotherCluster() throws IOException {
        FILES.bucket.put("a", CONTENT, DESCRIBED);
        Intercepted overtaken = (name, arguments, call) -> {
            if (name.endsWith("join")) {
                FILES.bucket.put("a", CONTENT, DESCRIBED);
            }
            return call.run();
        };

        assertArrived(Files.copy(
                FILES.path("a"),
                KeplerFileSystems.of(overtaken.wrap(OTHER_CLUSTER.bucket)).getPath("b")));
    }

    @Test
    void aCopyStaysEncryptedAlthoughItsSourceIsReplacedMeanwhile() throws IOException {
        Bucket secret = TestFiles.create(FILES.node.cluster(), "secret", 2);
        secret.put("a", new byte[1]);
        Bucket plain = FILES.newBucket();
        AtomicInteger races = new AtomicInteger(12);
        Intercepted overtaken = (name, arguments, call) -> {
            if (name.endsWith("join") && races.getAndDecrement() > 0) {
                secret.put("a", CONTENT, DESCRIBED);
            }
            return call.run();
        };

        assertArrived(Files.copy(
                KeplerFileSystems.of(secret).getPath("a"),
                KeplerFileSystems.of(overtaken.wrap(plain)).getPath("b")));

        assertThat(plain.find("b").orElseThrow().isEncrypted()).isTrue();
        assertThat(races).hasNegativeValue();
    }

    @Test
    void aMoveOntoItselfThroughAnotherFileSystemChangesNothing() throws IOException {
        FileInfo before = FILES.bucket.put("a", CONTENT);

        Files.move(FILES.path("a"), KeplerFileSystems.of(FILES.bucket).getPath("a"), REPLACE_EXISTING);

        assertThat(FILES.bucket.find("a").map(FileInfo::etag)).contains(before.etag());
    }

    @Test
    void aMoveThatCannotCopyLeavesBothFiles() throws IOException {
        FILES.put("a", "b");
        FILES.fail("join");

        assertThatThrownBy(CopyAndMoveTest::moveAOverB).isInstanceOf(UnavailableException.class);
        assertThat(FILES.get("a") + FILES.get("b")).isEqualTo("ab");
    }

    @Test
    void aMoveThatCannotDeleteSaysThatTheTargetIsWritten() throws IOException {
        FILES.put("a", "b");
        FILES.fail("delete");

        assertThatThrownBy(CopyAndMoveTest::moveAOverB)
                .hasMessageContaining("the target is written")
                .hasCauseInstanceOf(UnavailableException.class);
        assertThat(FILES.get("a") + FILES.get("b")).isEqualTo("aa");
    }

    @Test
    void aSourceThatChangesBeforeTheCopyMovesInItsNewVersion() throws IOException {
        FILES.put("a");
        FILES.before("join", () -> FILES.bucket.put("a", CONTENT, DESCRIBED));

        moveAOverB();

        assertArrived(FILES.path("b"));
        assertThat(FILES.keys()).containsExactly("b");
    }

    @Test
    void aSourceThatChangesAfterTheCopyIsNotDeleted() throws IOException {
        FILES.put("a");
        FILES.before("delete", () -> FILES.bucket.put("a", CONTENT, DESCRIBED));

        assertThatThrownBy(CopyAndMoveTest::moveAOverB)
                .isExactlyInstanceOf(FileSystemException.class)
                .hasCauseInstanceOf(PreconditionFailedException.class);
        assertArrived(FILES.path("a"));
        assertThat(FILES.get("b")).isEqualTo("a");
    }

    @Test
    void ofTwoMovesOfOneFileOnlyOneSucceeds() throws IOException {
        FILES.put("a");
        FILES.before("delete", () -> Files.move(FILES.path("a"), FILES.path("c")));

        assertThatThrownBy(CopyAndMoveTest::moveAOverB).isExactlyInstanceOf(FileSystemException.class);
        assertThat(FILES.keys()).containsExactly("b", "c");
    }

    @Test
    void aSourceThatIsDeletedBeforeTheCopyLeavesTheTarget() throws IOException {
        FILES.put("a", "b");
        FILES.before("join", () -> FILES.bucket.delete("a"));

        assertThatThrownBy(CopyAndMoveTest::moveAOverB)
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageStartingWith("a:");
        assertThat(FILES.get("b")).isEqualTo("b");
    }

    @Test
    void aTargetThatAppearsDuringAMoveIsNotReplaced() throws IOException {
        FILES.put("a");
        FILES.before("join", () -> FILES.put("b"));

        assertThatThrownBy(() -> Files.move(FILES.path("a"), FILES.path("b")))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(FILES.get("a") + FILES.get("b")).isEqualTo("ab");
    }

    @Test
    void aDirectoryWithEntriesIsRefusedBeforeTheTargetChanges() throws IOException {
        FILES.put("a/x", "b");

        assertThatThrownBy(CopyAndMoveTest::moveAOverB).isInstanceOf(DirectoryNotEmptyException.class);
        assertThat(FILES.keys()).containsExactly("a/x", "b");
    }

    /** The JDK deletes the target before this file system hears of the copy. docs/java/nio.md warns of it. */
    @Test
    void aFailedMoveFromADiskKeepsTheSourceButLosesTheTarget(@TempDir Path disk) throws IOException {
        FILES.put("b");
        Path source = Files.writeString(disk.resolve("a"), "a");
        FILES.fail("put");

        assertThatThrownBy(() -> Files.move(source, FILES.path("b"), REPLACE_EXISTING))
                .isInstanceOf(UnavailableException.class);
        assertThat(source).hasContent("a");
        assertThat(FILES.keys()).isEmpty();
    }
}

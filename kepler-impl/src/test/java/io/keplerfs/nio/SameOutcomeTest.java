package io.keplerfs.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystem;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the same calls on a bucket, on the default file system and on Jimfs. Each call gets a new {@link SampleTree}. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a bucket follows the rules of Unix")
class SameOutcomeTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    /** Jimfs and the default file system disagree on these. A bucket follows the default one. */
    private static final Set<String> NOT_AS_JIMFS = Set.of(
            "open with READ and APPEND",
            "write with APPEND and TRUNCATE_EXISTING",
            "open a writer with READ",
            "create a directory below a file",
            "write below a file",
            "move a directory into itself",
            "move with COPY_ATTRIBUTES",
            "iterate after close",
            "read with DELETE_ON_CLOSE",
            "lock a region twice");

    @TempDir
    private Path disk;

    record Call(String name, SampleTree.Call call) {
        @Override
        public String toString() {
            return name;
        }
    }

    record Difference(String name, SampleTree.Call call, Object inBucket) {
        @Override
        public String toString() {
            return name;
        }
    }

    @ParameterizedTest
    @MethodSource("calls")
    void aCallHasTheSameResultAndLeavesTheSameFiles(Call call) throws IOException {
        SampleTree.Outcome expected = SampleTree.in(disk.toRealPath()).outcomeOf(call.call());

        assertThat(SampleTree.in(FILES.bucket).outcomeOf(call.call())).isEqualTo(expected);
        if (!NOT_AS_JIMFS.contains(call.name())) {
            assertThat(inJimfs(call.call())).as("Jimfs").isEqualTo(expected);
        }
    }

    /** docs/java/nio.md has the same list. */
    @ParameterizedTest
    @MethodSource("differences")
    void aBucketDiffersOnPurpose(Difference difference) throws IOException {
        String expected = difference.inBucket().toString();

        assertThat(SampleTree.in(FILES.bucket).outcomeOf(difference.call()).result())
                .isEqualTo(expected);
        assertThat(SampleTree.in(disk).outcomeOf(difference.call()).result()).isNotEqualTo(expected);
    }

    private static SampleTree.Outcome inJimfs(SampleTree.Call call) throws IOException {
        try (FileSystem jimfs = Jimfs.newFileSystem(Configuration.unix())) {
            return SampleTree.in(jimfs.getPath("/")).outcomeOf(call);
        }
    }

    static List<Difference> differences() {
        return List.of(
                new Difference("see a file before close", in -> in.writing(out -> Files.exists(in.at("new"))), false),
                new Difference(
                        "move a directory with ATOMIC_MOVE",
                        in -> Files.move(in.at("hollow"), in.at("new"), ATOMIC_MOVE),
                        AtomicMoveNotSupportedException.class),
                new Difference(
                        "move a directory with entries",
                        in -> Files.move(in.at("dir"), in.at("new")),
                        DirectoryNotEmptyException.class),
                new Difference(
                        "read below a file", in -> Files.readString(in.at("a.txt/b")), NoSuchFileException.class),
                new Difference(
                        "map a channel that writes",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("a.txt"), READ, WRITE),
                                ch -> ch.map(FileChannel.MapMode.READ_WRITE, 0, 1)
                                        .get()),
                        UnsupportedOperationException.class),
                new Difference(
                        "take a shared lock",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("a.txt")),
                                ch -> ch.lock(0, 1, true).isShared()),
                        false),
                new Difference("go up from a missing directory", in -> Files.exists(in.at("no/../a.txt")), true),
                new Difference(
                        "create a link",
                        in -> Files.createSymbolicLink(in.at("new"), in.at("a.txt"))
                                .getFileName(),
                        UnsupportedOperationException.class));
    }

    static List<Call> calls() {
        return List.of(
                new Call("read a file", in -> Files.readString(in.at("a.txt"))),
                new Call("read an empty file", in -> Files.readAllBytes(in.at("empty")).length),
                new Call("read lines", in -> Files.readAllLines(in.at("dir/b.txt"))),
                new Call("read a missing file", in -> Files.readString(in.at("no"))),
                new Call("read in a missing directory", in -> Files.readString(in.at("no/no"))),
                new Call("read through dots", in -> Files.readString(in.at("dir/./sub/../b.txt"))),
                new Call("stream lines", in -> all(Files.lines(in.at("dir/b.txt")))),
                new Call("copy to a stream", in -> Files.copy(in.at("a.txt"), OutputStream.nullOutputStream())),
                new Call("open a reader with WRITE", in -> Files.newInputStream(in.at("a.txt"), WRITE)),
                new Call(
                        "open a missing file with READ and CREATE",
                        in -> Files.newByteChannel(in.at("no"), READ, CREATE)),
                new Call("open with READ and APPEND", in -> Files.newByteChannel(in.at("a.txt"), READ, APPEND)),
                new Call(
                        "compare equal files",
                        in -> Files.mismatch(in.at("a.txt"), Files.writeString(in.at("new"), "hello"))),
                new Call(
                        "compare different files",
                        in -> Files.mismatch(in.at("a.txt"), Files.writeString(in.at("new"), "help"))),
                new Call(
                        "seek and read",
                        in -> in.reading(ch -> ch.position(3).read(ByteBuffer.allocate(9)) + " " + ch.position())),
                new Call(
                        "read beyond the end",
                        in -> in.reading(ch -> ch.position(99).read(ByteBuffer.allocate(9)) + " " + ch.position())),
                new Call("read into a direct buffer", in -> in.reading(ch -> ch.read(ByteBuffer.allocateDirect(2)))),
                new Call("seek before the start", in -> in.reading(ch -> ch.position(-1))),
                new Call("ask a reader for the size", in -> in.reading(SeekableByteChannel::size)),
                new Call("write to a reader", in -> in.reading(ch -> ch.write(ByteBuffer.allocate(1)))),
                new Call("truncate a reader", in -> in.reading(ch -> ch.truncate(0))),
                new Call("read after close", in -> in.reading(ch -> closed(ch).read(ByteBuffer.allocate(1)))),
                new Call(
                        "close a reader twice",
                        in -> in.reading(ch -> closed(closed(ch)).isOpen())),
                new Call(
                        "skip in a stream",
                        in -> in.reading(ch -> Channels.newInputStream(ch).skip(2) + " " + ch.position())),
                new Call(
                        "read a FileChannel",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("a.txt")), ch -> ch.read(ByteBuffer.allocate(9), 1))),
                new Call("open a FileChannel of a missing file", in -> FileChannel.open(in.at("no"))),
                new Call("write a new file", in -> Files.writeString(in.at("new"), "text")),
                new Call("write a name with odd characters", in -> Files.writeString(in.at("dir/a b%20#?*+&"), "text")),
                new Call("write lines", in -> Files.write(in.at("new"), List.of("one", "two"))),
                new Call("replace a file by a shorter one", in -> Files.writeString(in.at("a.txt"), "x")),
                new Call("replace a file by an empty one", in -> Files.write(in.at("a.txt"), new byte[0])),
                new Call("write in a missing directory", in -> Files.writeString(in.at("no/new"), "text")),
                new Call("write over a directory", in -> Files.writeString(in.at("dir"), "text")),
                new Call("write with CREATE_NEW", in -> Files.writeString(in.at("new"), "text", CREATE_NEW)),
                new Call(
                        "write with CREATE_NEW over a file",
                        in -> Files.writeString(in.at("a.txt"), "text", CREATE_NEW)),
                new Call("write a new file with CREATE alone", in -> Files.writeString(in.at("new"), "text", CREATE)),
                new Call(
                        "write a missing file without CREATE",
                        in -> Files.writeString(in.at("no"), "text", TRUNCATE_EXISTING)),
                new Call(
                        "write an empty file with WRITE alone", in -> Files.writeString(in.at("empty"), "text", WRITE)),
                new Call(
                        "write with APPEND and TRUNCATE_EXISTING",
                        in -> Files.writeString(in.at("a.txt"), "text", APPEND, TRUNCATE_EXISTING)),
                new Call("open a writer with READ", in -> Files.newOutputStream(in.at("a.txt"), READ)),
                new Call(
                        "ask a writer for position and size",
                        in -> in.writing(
                                out -> out.write(ByteBuffer.allocate(3)) + " " + out.position() + " " + out.size())),
                new Call(
                        "leave a writer where it is",
                        in -> in.writing(out -> out.position(0).truncate(9).size())),
                new Call(
                        "write after close", in -> in.writing(out -> closed(out).write(ByteBuffer.allocate(1)))),
                new Call(
                        "close a writer twice",
                        in -> in.writing(out -> closed(closed(out)).isOpen())),
                new Call("append", in -> Files.writeString(in.at("a.txt"), "!", APPEND)),
                new Call("append to a new file", in -> Files.writeString(in.at("new"), "!", CREATE, APPEND)),
                new Call("change in place", in -> Files.writeString(in.at("a.txt"), "j", WRITE)),
                new Call(
                        "seek in a writer",
                        in -> in.writing(out -> out.position(3).write(ByteBuffer.allocate(1)))),
                new Call("read from a writer", in -> in.writing(out -> out.read(ByteBuffer.allocate(1)))),
                new Call("write with SYNC", in -> Files.writeString(in.at("new"), "text", CREATE, SYNC)),
                new Call(
                        "read with DELETE_ON_CLOSE",
                        in -> SampleTree.with(
                                Files.newInputStream(in.at("a.txt"), DELETE_ON_CLOSE), InputStream::read)),
                new Call(
                        "see a new file while its FileChannel is open",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("new"), CREATE_NEW, WRITE), ch -> Files.exists(in.at("new")))),
                new Call(
                        "write to a FileChannel that reads",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("a.txt")), ch -> ch.write(ByteBuffer.allocate(1)))),
                new Call(
                        "lock a region twice",
                        in -> SampleTree.with(
                                FileChannel.open(in.at("a.txt"), WRITE),
                                ch -> List.of(ch.lock(), ch.tryLock(1, 1, false)))),
                new Call(
                        "lock a reader exclusively",
                        in -> SampleTree.with(FileChannel.open(in.at("a.txt")), FileChannel::lock)),
                new Call("move with ATOMIC_MOVE", in -> Files.move(in.at("a.txt"), in.at("dir/new"), ATOMIC_MOVE)),
                new Call(
                        "move over a file with ATOMIC_MOVE",
                        in -> Files.move(in.at("dir/sub/c.md"), in.at("a.txt"), ATOMIC_MOVE)),
                new Call(
                        "set a time",
                        in -> Files.getLastModifiedTime(
                                Files.setLastModifiedTime(in.at("a.txt"), FileTime.fromMillis(1000)))),
                new Call("create a file", in -> Files.createFile(in.at("new"))),
                new Call("create a file that exists", in -> Files.createFile(in.at("a.txt"))),
                new Call("create a file where a directory is", in -> Files.createFile(in.at("dir"))),
                new Call(
                        "create a temporary file",
                        in -> Files.deleteIfExists(Files.createTempFile(in.at("dir"), "a", "b"))),
                new Call(
                        "create a temporary directory",
                        in -> Files.deleteIfExists(Files.createTempDirectory(in.at("dir"), "a"))),
                new Call("create a directory", in -> Files.createDirectory(in.at("new"))),
                new Call("create a directory that exists", in -> Files.createDirectory(in.at("dir"))),
                new Call("create a directory where a file is", in -> Files.createDirectory(in.at("a.txt"))),
                new Call("create a directory in a missing one", in -> Files.createDirectory(in.at("no/new"))),
                new Call("create directories", in -> Files.createDirectories(in.at("dir/x/y/z"))),
                new Call("create directories that exist", in -> Files.createDirectories(in.at("dir/sub"))),
                new Call("create directories where a file is", in -> Files.createDirectories(in.at("a.txt"))),
                new Call("create a directory below a file", in -> Files.createDirectory(in.at("a.txt/new"))),
                new Call("write below a file", in -> Files.writeString(in.at("a.txt/new"), "text")),
                new Call("delete a file", in -> run(() -> Files.delete(in.at("a.txt")))),
                new Call("delete the last file of a directory", in -> run(() -> Files.delete(in.at("dir/sub/c.md")))),
                new Call("delete a missing file", in -> run(() -> Files.delete(in.at("no")))),
                new Call("delete an empty directory", in -> run(() -> Files.delete(in.at("hollow")))),
                new Call("delete a directory with entries", in -> run(() -> Files.delete(in.at("dir")))),
                new Call("delete a file if it exists", in -> Files.deleteIfExists(in.at("a.txt"))),
                new Call("delete a missing file if it exists", in -> Files.deleteIfExists(in.at("no"))),
                new Call("delete a tree", in -> run(() -> deleteTree(in.at("dir")))),
                new Call("copy a file", in -> Files.copy(in.at("a.txt"), in.at("dir/new"))),
                new Call(
                        "copy a file with attributes",
                        in -> Files.copy(in.at("a.txt"), in.at("new"), COPY_ATTRIBUTES, NOFOLLOW_LINKS)),
                new Call("copy a missing file", in -> Files.copy(in.at("no"), in.at("a.txt"), REPLACE_EXISTING)),
                new Call("copy onto a file", in -> Files.copy(in.at("a.txt"), in.at("dir/b.txt"))),
                new Call("copy over a file", in -> Files.copy(in.at("a.txt"), in.at("dir/b.txt"), REPLACE_EXISTING)),
                new Call(
                        "copy over an empty directory",
                        in -> Files.copy(in.at("a.txt"), in.at("hollow"), REPLACE_EXISTING)),
                new Call(
                        "copy over a directory with entries",
                        in -> Files.copy(in.at("a.txt"), in.at("dir"), REPLACE_EXISTING)),
                new Call("copy into a missing directory", in -> Files.copy(in.at("a.txt"), in.at("no/new"))),
                new Call("copy a file onto itself", in -> Files.copy(in.at("a.txt"), in.at("dir/../a.txt"))),
                new Call("copy a directory", in -> Files.copy(in.at("dir"), in.at("new"))),
                new Call(
                        "copy a directory over a file",
                        in -> Files.copy(in.at("dir"), in.at("a.txt"), REPLACE_EXISTING)),
                new Call("copy with ATOMIC_MOVE", in -> Files.copy(in.at("a.txt"), in.at("new"), ATOMIC_MOVE)),
                new Call("copy from a stream", in -> Files.copy(new ByteArrayInputStream(new byte[3]), in.at("new"))),
                new Call(
                        "copy from a stream onto a file",
                        in -> Files.copy(new ByteArrayInputStream(new byte[3]), in.at("a.txt"))),
                new Call(
                        "copy from a stream over a file",
                        in -> Files.copy(new ByteArrayInputStream(new byte[3]), in.at("a.txt"), REPLACE_EXISTING)),
                new Call(
                        "copy from a stream that fails over a file",
                        in -> Files.copy(TestFiles.failingAfter("half"), in.at("a.txt"), REPLACE_EXISTING)),
                new Call("move a file", in -> Files.move(in.at("a.txt"), in.at("dir/new"))),
                new Call("move the last file of a directory", in -> Files.move(in.at("dir/sub/c.md"), in.at("new"))),
                new Call("move a missing file", in -> Files.move(in.at("no"), in.at("a.txt"), REPLACE_EXISTING)),
                new Call("move onto a file", in -> Files.move(in.at("a.txt"), in.at("dir/b.txt"))),
                new Call("move over a file", in -> Files.move(in.at("a.txt"), in.at("dir/b.txt"), REPLACE_EXISTING)),
                new Call(
                        "move over an empty directory",
                        in -> Files.move(in.at("a.txt"), in.at("hollow"), REPLACE_EXISTING)),
                new Call(
                        "move over a directory with entries",
                        in -> Files.move(in.at("a.txt"), in.at("dir"), REPLACE_EXISTING)),
                new Call("move into a missing directory", in -> Files.move(in.at("a.txt"), in.at("no/new"))),
                new Call(
                        "move a file onto itself",
                        in -> Files.move(in.at("a.txt"), in.at("./a.txt"), REPLACE_EXISTING)),
                new Call(
                        "move a directory onto itself", in -> Files.move(in.at("dir"), in.at("dir"), REPLACE_EXISTING)),
                new Call("move an empty directory", in -> Files.move(in.at("hollow"), in.at("dir/new"))),
                new Call("move a directory into itself", in -> Files.move(in.at("hollow"), in.at("hollow/new"))),
                new Call("move with COPY_ATTRIBUTES", in -> Files.move(in.at("a.txt"), in.at("new"), COPY_ATTRIBUTES)),
                new Call(
                        "move from another file system",
                        in -> Files.move(Files.writeString(in.foreign(), "text"), in.at("a.txt"), REPLACE_EXISTING)),
                new Call(
                        "move to another file system",
                        in -> Files.readString(Files.move(in.at("a.txt"), in.foreign()))),
                new Call("list a directory", in -> all(Files.list(in.at("dir")))),
                new Call("list an empty directory", in -> all(Files.list(in.at("hollow")))),
                new Call("list a missing directory", in -> Files.list(in.at("no"))),
                new Call("list a file", in -> Files.list(in.at("a.txt"))),
                new Call(
                        "list with a glob",
                        in -> SampleTree.with(
                                Files.newDirectoryStream(in.root(), "*.{txt,md}"),
                                list -> all(StreamSupport.stream(list.spliterator(), false)))),
                new Call(
                        "list with a filter that fails",
                        in -> SampleTree.with(
                                Files.newDirectoryStream(in.root(), entry -> Files.size(in.at("no")) > 0),
                                list -> list.iterator().next())),
                new Call(
                        "iterate twice",
                        in -> SampleTree.with(
                                Files.newDirectoryStream(in.root()),
                                list -> List.of(list.iterator(), list.iterator()))),
                new Call(
                        "iterate after close",
                        in -> closed(Files.newDirectoryStream(in.root())).iterator()),
                new Call(
                        "iterate beyond the end",
                        in -> SampleTree.with(
                                Files.newDirectoryStream(in.at("hollow")),
                                list -> list.iterator().next())),
                new Call("walk a tree", in -> all(Files.walk(in.root()))),
                new Call("walk two levels", in -> all(Files.walk(in.root(), 2, FileVisitOption.FOLLOW_LINKS))),
                new Call(
                        "find by size",
                        in -> all(
                                Files.find(in.root(), 9, (path, found) -> found.isRegularFile() && found.size() > 4))),
                new Call("ask about a file", in -> facts(in.at("a.txt"))),
                new Call("ask about a directory", in -> facts(in.at("dir"))),
                new Call("ask about a missing file", in -> facts(in.at("no"))),
                new Call("ask about the start of a name", in -> facts(in.at("di"))),
                new Call("ask if a dot hides a file", in -> Files.isHidden(Files.createFile(in.at(".new")))),
                new Call("ask for the size", in -> Files.size(in.at("a.txt"))),
                new Call("ask for the size of a missing file", in -> Files.size(in.at("no"))),
                new Call("ask for the time of a missing file", in -> Files.getLastModifiedTime(in.at("no"))),
                new Call(
                        "set the time of a missing file",
                        in -> Files.setLastModifiedTime(in.at("no"), FileTime.fromMillis(0))),
                new Call("ask for the content type", in -> Files.probeContentType(in.at("a.txt"))),
                new Call(
                        "ask if two spellings are one file",
                        in -> Files.isSameFile(in.at("a.txt"), in.at("dir/../a.txt"))),
                new Call("ask if two files are one", in -> Files.isSameFile(in.at("a.txt"), in.at("empty"))),
                new Call("ask if a missing file is itself", in -> Files.isSameFile(in.at("no"), in.at("no"))),
                new Call("read one attribute", in -> Files.getAttribute(in.at("a.txt"), "basic:size")),
                new Call(
                        "read some attributes",
                        in -> new TreeMap<>(Files.readAttributes(in.at("a.txt"), "size,isDirectory"))),
                new Call(
                        "read all attributes",
                        in -> new TreeSet<>(
                                Files.readAttributes(in.at("dir"), "*").keySet())),
                new Call("read an unknown attribute", in -> Files.getAttribute(in.at("a.txt"), "colour")),
                new Call("read an unknown view", in -> Files.getAttribute(in.at("a.txt"), "paint:colour")),
                new Call("set the size", in -> Files.setAttribute(in.at("a.txt"), "size", 1L)),
                new Call(
                        "ask for the file store",
                        in -> Files.getFileStore(in.at("a.txt")).isReadOnly()),
                new Call("find the real path", in -> in.at("dir/../a.txt").toRealPath()),
                new Call(
                        "find the real path of a missing file",
                        in -> in.at("no").toRealPath()),
                new Call(
                        "split a path",
                        in -> in.at("dir//sub/").getFileName() + " "
                                + in.at("dir/sub").getParent()),
                new Call("normalize a path", in -> in.at("dir/./x/../y").normalize()),
                new Call("relativize a path", in -> in.at("dir/sub").relativize(in.at("hollow/x"))),
                new Call("resolve a sibling", in -> in.at("dir/b.txt").resolveSibling("x")),
                new Call(
                        "resolve a path of another file system", in -> in.root().resolve(in.foreign())),
                new Call(
                        "compare paths",
                        in -> in.at("a").compareTo(in.at("b")) < 0
                                && in.at("a/b").startsWith(in.at("a"))
                                && in.at("a/b").endsWith("b")),
                new Call("name the character 0", in -> in.at("a\0b")),
                new Call(
                        "match with an unknown syntax",
                        in -> in.root().getFileSystem().getPathMatcher("grep:a")),
                new Call(
                        "match without a syntax",
                        in -> in.root().getFileSystem().getPathMatcher("a")),
                new Call(
                        "match a regular expression",
                        in -> in.root()
                                .getFileSystem()
                                .getPathMatcher("regex:.*/a\\.t.t")
                                .matches(in.at("a.txt"))));
    }

    private static List<Boolean> facts(Path path) {
        return List.of(
                Files.exists(path),
                Files.notExists(path),
                Files.isRegularFile(path),
                Files.isDirectory(path),
                Files.isSymbolicLink(path),
                Files.isReadable(path),
                Files.isWritable(path));
    }

    private static void deleteTree(Path top) throws IOException {
        try (Stream<Path> tree = Files.walk(top)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    private static String run(TestFiles.Action action) throws IOException {
        action.run();
        return "done";
    }

    private static <C extends Closeable> C closed(C resource) throws IOException {
        resource.close();
        return resource;
    }

    private static <T extends Comparable<T>> List<T> all(Stream<T> stream) {
        try (stream) {
            return stream.sorted().toList();
        }
    }
}

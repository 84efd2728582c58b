package io.keplerfs.paths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.apache.commons.compress.archivers.sevenz.SevenZFile;
import org.apache.commons.compress.archivers.sevenz.SevenZMethod;
import org.apache.commons.compress.archivers.sevenz.SevenZOutputFile;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarFile;
import org.apache.commons.compress.archivers.zip.ZipArchiveOutputStream;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.apache.commons.io.file.PathUtils;
import org.apache.commons.io.file.StandardDeleteOption;
import org.apache.commons.io.input.ReversedLinesFileReader;
import org.apache.lucene.index.CheckIndex;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.store.LockObtainFailedException;
import org.apache.lucene.store.NIOFSDirectory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.util.FileSystemUtils;

/**
 * Unchanged programs share a directory of a bucket. This process has one node, a remote client calls the second, and tests kill the
 * third. With {@code -Ddisk=true}, the same tests run on a real directory.
 */
@Tag("long")
@EnabledOnOs(OS.LINUX)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SharedDirectoryIT {
    private static final boolean ON_DISK = Boolean.getBoolean("disk");
    private static final String[] JVM = {"-Xmx256m", "-XX:TieredStopAtLevel=1", "-Ddisk=" + ON_DISK};
    private static final FileTime OLD = FileTime.from(Instant.parse("2020-02-03T04:05:06Z"));

    private static final List<AutoCloseable> opened = new ArrayList<>();
    private static Instance victim;
    private static Path embeddedRoot;
    private static Path remoteRoot;

    /** More than one chunk. */
    private static byte[] content;

    @TempDir
    private Path local;

    /** The directory of the test, as the node of this process and as the remote client see it. */
    private Path here;

    private Path there;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        content = new SeededStream(1, 5_000_000).readAllBytes();
        List<Instance> instances = Instance.three(home);
        opened.addAll(instances);
        victim = instances.get(0);
        Instance gateway = instances.get(1);
        victim.start(Instance.class, JVM);
        gateway.start(Instance.class, JVM);
        KeplerNode node =
                KeplerNode.start(Instance.options(instances.get(2).arguments()).build());
        opened.add(0, node);
        Instance.ready(node);
        gateway.awaitReady();
        KeplerCluster remote = KeplerCluster.connect(gateway.url());
        opened.add(0, remote);
        embeddedRoot = ON_DISK ? home : rootOf(node.cluster());
        remoteRoot = ON_DISK ? home : rootOf(remote);
    }

    private static Path rootOf(KeplerCluster cluster) {
        FileSystem files = KeplerFileSystems.of(cluster.bucket(Instance.BUCKET));
        opened.add(0, files);
        return files.getPath("/");
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    @BeforeEach
    void createDirectory(TestInfo test) throws IOException {
        String name = test.getTestMethod().orElseThrow().getName();
        here = Files.createDirectory(embeddedRoot.resolve(name));
        there = remoteRoot.resolve(name);
    }

    private void runInVictim(String program) throws IOException {
        victim.start(Instance.class, JVM);
        victim.awaitReady();
        victim.run(program, here.toString());
    }

    private static void assertWhole(InputStream in) throws IOException {
        try (in) {
            assertThat(Arrays.mismatch(in.readAllBytes(), content)).isEqualTo(-1);
        }
    }

    private static void assertWhole(Path file) throws IOException {
        assertWhole(Files.newInputStream(file));
    }

    @Test
    void sftpTakesEachStepThroughAnotherInstance() throws Exception {
        Files.write(local.resolve("half"), Arrays.copyOf(content, content.length / 2));
        Files.write(local.resolve("whole"), content);
        try (SftpServer first = new SftpServer(here, local);
                SftpServer second = new SftpServer(there, local)) {
            first.sftp("mkdir dir", "put half dir/file.part");
            second.sftp("reput whole dir/file.part");
            assertThat(first.sftp("ls -l dir")).containsPattern(" 5000000 .* file.part");
            second.sftp("rename dir/file.part dir/file");
            first.sftp("chmod 640 dir/file");
            assertThat(second.sftp("ls -l dir")).contains("-rw-r-----").doesNotContain("file.part");
            first.sftp("get dir/file fetched");
            assertWhole(local.resolve("fetched"));
            second.sftp("reget dir/file half");
            assertWhole(local.resolve("half"));
            first.sftp("rm dir/file");
            second.sftp("rmdir dir");
        }
        assertThat(here).isEmptyDirectory();
    }

    @Test
    void scpCopiesATreeWithItsTimesAndPermissionsInBothProtocols() throws Exception {
        byte[] small = Arrays.copyOf(content, 300_000); // for -O the server opens with SYNC, so each 8 KiB are a put
        Path file =
                Files.write(Files.createDirectories(local.resolve("tree/sub")).resolve("file"), small);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-x---"));
        Files.setLastModifiedTime(file, OLD);
        try (SftpServer first = new SftpServer(here, local);
                SftpServer second = new SftpServer(there, local)) {
            // With -O, scp speaks its own protocol, and without it SFTP.
            first.run("scp", "-rpO", "tree", SftpServer.HOST + ":/");
            second.run("scp", "-rp", SftpServer.HOST + ":/tree", "once");
            first.run("scp", "-rp", "once", SftpServer.HOST + ":/");
            second.run("scp", "-rpO", SftpServer.HOST + ":/once", "twice");
        }
        Path back = local.resolve("twice/sub/file");
        assertThat(back).hasBinaryContent(small);
        assertThat(Files.getLastModifiedTime(back)).isEqualTo(OLD);
        assertThat(Files.getPosixFilePermissions(back)).isEqualTo(Files.getPosixFilePermissions(file));
    }

    @Test
    void luceneRefusesASecondWriterUntilTheFirstIsKilled() throws Exception {
        runInVictim("index");
        victim.awaitLine(SearchIndex.WRITTEN, Instance.PATIENCE);
        assertThatThrownBy(() -> SearchIndex.openWriter(here)).isInstanceOf(LockObtainFailedException.class);
        assertThat(SearchIndex.count(there, "committed")).isEqualTo(2 * SearchIndex.DOCUMENTS);

        victim.close();

        try (IndexWriter writer = await().atMost(Instance.PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreException(LockObtainFailedException.class)
                .until(() -> SearchIndex.openWriter(here), Objects::nonNull)) {
            assertThat(writer.getDocStats().numDocs).isEqualTo(2 * SearchIndex.DOCUMENTS);
            SearchIndex.add(writer, "later");
            writer.forceMerge(1);
        }
        assertThat(SearchIndex.count(there, "later")).isEqualTo(SearchIndex.DOCUMENTS);
        assertThat(SearchIndex.count(there, "uncommitted")).isZero();
        try (NIOFSDirectory index = new NIOFSDirectory(there);
                CheckIndex check = new CheckIndex(index)) {
            assertThat(check.checkIndex().clean).isTrue();
        }
    }

    @Test
    void fourWorkersClaimEachFileOnceWhileOneIsKilled() throws Exception {
        Path inbox = Files.createDirectory(here.resolve("inbox"));
        List<String> jobs = IntStream.range(0, 60).mapToObj(job -> "job-" + job).toList();
        List<String> claims = new CopyOnWriteArrayList<>();
        List<Future<?>> workers = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            runInVictim("work");
            deliver(jobs.subList(0, 1));
            victim.awaitLine("claimed ", Instance.PATIENCE);
            for (Path home : List.of(here, there, there)) {
                String name = "worker-" + workers.size();
                workers.add(threads.submit(() -> {
                    new InboxWorker(home, name, job -> claims.add(name + "/" + job)).run();
                    return name;
                }));
            }
            deliver(jobs.subList(1, 30));
            victim.close();
            deliver(jobs.subList(30, 60));

            await().atMost(Instance.PATIENCE)
                    .until(() -> workers.stream().anyMatch(Future::isDone)
                            || files(inbox).isEmpty());
            for (Future<?> worker : workers) {
                if (worker.isDone()) {
                    worker.get();
                }
            }
            assertThat(files(there.resolve("claimed")))
                    .allSatisfy(file ->
                            assertThat(file).hasContent(file.getFileName().toString()))
                    .map(file -> file.getFileName().toString())
                    .containsExactlyInAnyOrderElementsOf(jobs);
        } finally {
            threads.shutdownNow();
        }
        victim.linesAfter("claimed ").forEach(job -> claims.add("victim/" + job));
        assertThat(claims)
                .doesNotHaveDuplicates()
                .allSatisfy(
                        claim -> assertThat(here.resolve("claimed/" + claim)).exists());
    }

    private void deliver(List<String> jobs) throws IOException {
        for (String job : jobs) {
            Path draft = Files.writeString(Files.createTempFile(here, "draft", ".tmp"), job);
            Files.move(draft, here.resolve("inbox").resolve(job), ATOMIC_MOVE);
        }
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.find(directory, 2, (path, attributes) -> attributes.isRegularFile())) {
            return all.toList();
        }
    }

    @Test
    void webFluxReadsAndWritesBuffers() throws IOException {
        Files.write(here.resolve("source"), content);
        var buffers = DefaultDataBufferFactory.sharedInstance;

        DataBufferUtils.write(DataBufferUtils.read(there.resolve("source"), buffers, 8192), here.resolve("copy"))
                .block();
        DataBufferUtils.write(DataBufferUtils.read(here.resolve("copy"), buffers, 8192), there.resolve("back"))
                .block();

        // WebFlux may still be closing its channel. Only the file system that has written waits for that.
        Files.move(there.resolve("back"), there.resolve("moved"), ATOMIC_MOVE);
        assertWhole(here.resolve("moved"));
    }

    @Test
    void theHttpClientSendsAndReceivesFiles() throws Exception {
        Files.write(here.resolve("source"), content);
        HttpServer echo = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        echo.createContext("/", exchange -> {
            byte[] body = exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        echo.start();
        try {
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create("http://127.0.0.1:" + echo.getAddress().getPort()))
                    .POST(HttpRequest.BodyPublishers.ofFile(there.resolve("source")))
                    .build();
            HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofFile(here.resolve("echo")));
        } finally {
            echo.stop(0);
        }
        assertWhole(there.resolve("echo"));
    }

    @Test
    void commonsCompressWritesAndReadsZip() throws IOException {
        Path source = Files.write(here.resolve("source"), content);
        try (ZipArchiveOutputStream zip = new ZipArchiveOutputStream(here.resolve("a.zip"))) {
            assertThat(zip.isSeekable()).isTrue();
            zip.setMethod(ZipArchiveOutputStream.STORED); // it seeks back to write the size of each entry
            for (String name : List.of("first", "second")) {
                zip.putArchiveEntry(zip.createArchiveEntry(source, name));
                zip.write(source);
                zip.closeArchiveEntry();
            }
        }
        try (ZipFile zip = ZipFile.builder().setPath(there.resolve("a.zip")).get()) {
            assertWhole(zip.getInputStream(zip.getEntry("second")));
            assertWhole(zip.getInputStream(zip.getEntry("first")));
        }
    }

    @Test
    void commonsCompressWritesAndReads7z() throws IOException {
        Path source = Files.write(here.resolve("source"), content);
        try (SevenZOutputFile archive =
                new SevenZOutputFile(Files.newByteChannel(there.resolve("a.7z"), CREATE, WRITE))) {
            archive.setContentCompression(SevenZMethod.COPY);
            archive.putArchiveEntry(archive.createArchiveEntry(source, "entry"));
            archive.write(source);
            archive.closeArchiveEntry();
        }
        try (SevenZFile archive =
                SevenZFile.builder().setPath(here.resolve("a.7z")).get()) {
            assertWhole(archive.getInputStream(archive.getNextEntry()));
        }
    }

    @Test
    void commonsCompressWritesAndReadsTarWithAttributes() throws IOException {
        Path source = Files.write(here.resolve("source"), content);
        Files.setPosixFilePermissions(source, PosixFilePermissions.fromString("rwx------"));
        Files.setLastModifiedTime(source, OLD);
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(Files.newOutputStream(there.resolve("a.tar")))) {
            tar.putArchiveEntry(tar.createArchiveEntry(there.resolve("source"), "entry"));
            Files.copy(source, tar);
            tar.closeArchiveEntry();
        }
        try (TarFile tar = new TarFile(here.resolve("a.tar"))) {
            TarArchiveEntry entry = tar.getEntries().get(0);
            assertThat(entry.getLastModifiedTime()).isEqualTo(OLD);
            assertThat(entry.getUserName()).isEqualTo(Files.getOwner(source).getName());
            assertWhole(tar.getInputStream(entry));
        }
    }

    @Test
    void theZipFileSystemOfTheJdkCreatesAndUpdatesAnArchive() throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(here.resolve("a.zip"), Map.of("create", true))) {
            Files.writeString(zip.getPath("first"), "one");
        }
        try (FileSystem zip = FileSystems.newFileSystem(there.resolve("a.zip"))) {
            Files.writeString(zip.getPath("second"), "two");
        }
        try (FileSystem zip = FileSystems.newFileSystem(here.resolve("a.zip"))) {
            assertThat(Files.readString(zip.getPath("first")) + Files.readString(zip.getPath("second")))
                    .isEqualTo("onetwo");
        }
        assertThat(files(here)).containsExactly(here.resolve("a.zip"));
    }

    @Test
    void theUtilitiesOfCommonsIoAndSpringCopyCompareAndDeleteTrees() throws IOException {
        Path file = Files.createDirectories(here.resolve("tree/sub")).resolve("file");
        PathUtils.writeString(file, "one\ntwo\n", UTF_8);
        PathUtils.touch(here.resolve("tree/empty"));

        PathUtils.copyDirectory(there.resolve("tree"), there.resolve("copy"), COPY_ATTRIBUTES);
        FileSystemUtils.copyRecursively(here.resolve("copy"), here.resolve("second"));

        assertThat(PathUtils.directoryAndFileContentEquals(here.resolve("tree"), here.resolve("second")))
                .isTrue();
        assertThat(PathUtils.sizeOfDirectory(there)).isEqualTo(3 * 8);
        try (var backwards = ReversedLinesFileReader.builder()
                .setPath(there.resolve("second/sub/file"))
                .setCharset(UTF_8)
                .get()) {
            assertThat(backwards.readLines(2)).containsExactly("two", "one");
        }
        PathUtils.deleteDirectory(there.resolve("tree"), StandardDeleteOption.OVERRIDE_READ_ONLY);
        FileSystemUtils.deleteRecursively(there.resolve("copy"));
        PathUtils.deleteDirectory(here.resolve("second"));
        assertThat(there).isEmptyDirectory();
    }

    @Test
    void logAppendersOfTwoInstancesShareAFile() throws IOException {
        List<StreamHandler> appenders = new ArrayList<>();
        for (Path directory : List.of(here, there)) {
            appenders.add(new StreamHandler(
                    Files.newOutputStream(directory.resolve("log"), CREATE, APPEND, SYNC), new SimpleFormatter()));
        }
        List<String> messages =
                IntStream.range(0, 10).mapToObj(number -> "message " + number).toList();

        for (int number = 0; number < messages.size(); number++) {
            appenders.get(number % 2).publish(new LogRecord(Level.INFO, messages.get(number)));
            appenders.get(number % 2).flush();
        }

        assertThat(Files.readString(there.resolve("log"))).containsSubsequence(messages);
        appenders.forEach(StreamHandler::close);
    }

    @Test
    void theCompilerWritesAClassThatALoaderReadsThroughItsUrl() throws Exception {
        Path source = Files.writeString(here.resolve("Plugin.java"), "public class Plugin {}");
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, UTF_8)) {
            files.setLocationFromPaths(StandardLocation.CLASS_PATH, List.of());
            files.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(here));
            assertThat(compiler.getTask(
                                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjects(source))
                            .call())
                    .isTrue();
        }
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {URI.create(there.toUri() + "/").toURL()})) {
            assertThat(loader.loadClass("Plugin").getClassLoader()).isSameAs(loader);
        }
    }
}

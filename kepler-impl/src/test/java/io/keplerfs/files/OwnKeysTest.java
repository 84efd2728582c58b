package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.nio.VirtualEnvironment;
import io.keplerfs.sim.pool.Tenant;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.text.ReservedKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The leases and the implicit markers of a file system stay out of the way, and no file of a user is taken for one. */
class OwnKeysTest {
    private static final byte[] EMPTY = {};
    private static final SecretKey KEY = new SecretKeySpec(new byte[32], "AES");
    private static final String RESERVATION = ReservedKeys.reservationOf("a");
    private static final PutOptions LEASE = PutOptions.defaults()
            .withMetadata(Map.of("lease-token", "0", "lease-ttl-millis", "15000", "lease-owner", "writer"));
    private static final PutOptions MARKER = PutOptions.defaults()
            .withContentType(ReservedKeys.MARKER_TYPE)
            .withNotes(new Notes("", ReservedKeys.IMPLICIT_MARKER_NOTES, Hold.NONE));

    private final VirtualCluster nodes = new VirtualCluster(3, FormatLevel.NEWEST);
    private final SimThreads threads = new SimThreads();
    private KeplerCluster cluster = connect();
    private Bucket bucket = cluster.bucket(BUCKET);
    private final AtomicLong clientNanos = new AtomicLong();
    private int mounts;

    enum Setup {
        PLAIN,
        WRAPPED,
        ENCRYPTED_AND_WRAPPED,
        VERSIONED_AND_WRAPPED
    }

    private interface Script {
        void run() throws Exception;
    }

    @AfterEach
    void endThreads() {
        threads.close();
    }

    private KeplerCluster connect() {
        return threads.carried(nodes.node(1).cluster, (target, method, arguments) -> {
            CompletableFuture<?> call = (CompletableFuture<?>) method.invoke(target, arguments);
            threads.await(call);
            return call;
        });
    }

    private CompletableFuture<?> start(Script script) {
        return threads.start(nodes.node(1).process, () -> {
            script.run();
            return true;
        });
    }

    private void run(Script script) {
        nodes.await(start(script));
    }

    /** Its leases are never renewed, as if its process had died. */
    private Path mount(Bucket shown) {
        return new VirtualEnvironment(++mounts, clientNanos).fileSystem(shown).getPath("/");
    }

    private Bucket prepare(Setup setup) {
        if (setup == Setup.VERSIONED_AND_WRAPPED) {
            run(() -> cluster.changeBucket(BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        } else if (setup == Setup.ENCRYPTED_AND_WRAPPED) {
            for (VirtualCluster.Node node : nodes.nodes) {
                node.keys = Optional.of(() -> Map.of("default", List.of(KEY)));
                node.restart();
                nodes.pass(Duration.ofSeconds(5));
            }
            cluster = connect();
            bucket = cluster.bucket(BUCKET);
            run(() -> cluster.changeBucket(BUCKET, BucketSettings::withEncryption));
        }
        return setup == Setup.PLAIN ? bucket : Tenant.of(bucket);
    }

    private void allowFiles(int most) throws IOException {
        cluster.admin().quotas().set(BUCKET, Quota.NONE.withFiles(most));
        countFiles();
    }

    private long countFiles() throws IOException {
        return cluster.admin().quotas().count(BUCKET).count().orElseThrow().files();
    }

    private List<Change> feed() throws IOException {
        threads.sleep(Duration.ofSeconds(1));
        ChangePage page = bucket.changePage(Optional.empty());
        List<Change> all = new ArrayList<>(page.changes());
        while (page.more()) {
            page = bucket.changePage(Optional.of(page.cursor()));
            all.addAll(page.changes());
        }
        return all;
    }

    @ParameterizedTest
    @EnumSource
    void leasesAreNeitherListedNorFollowedNorCounted(Setup setup) {
        Bucket shown = prepare(setup);
        String file = setup == Setup.PLAIN ? "z" : "tenant/z";
        run(() -> {
            allowFiles(1);
            Path root = mount(shown);
            for (String name : List.of("a", "b", "c")) {
                Files.newOutputStream(root.resolve(name), CREATE_NEW).write(1);
            }
            ListOptions top = ListOptions.prefix("").withDelimiter("/").withPageSize(1);
            assertThat(bucket.listPage(top)).isEqualTo(new ListPage(List.of(), List.of(), Optional.empty()));
            assertThat(bucket.listPage(top.withConsistency(Consistency.LOCAL)).commonPrefixes())
                    .isEmpty();
            assertThat(bucket.versions().listPage(top, Optional.empty()).commonPrefixes())
                    .isEmpty();

            Files.copy(new ByteArrayInputStream(new byte[1]), root.resolve("z"));
            try (FileChannel locked = FileChannel.open(root.resolve("z"), WRITE)) {
                assertThat(locked.lock().isValid()).isTrue();
                assertThat(shown.list(ReservedKeys.DIRECTORY)).hasSize(4);
                ListOptions one = ListOptions.prefix("").withPageSize(1);
                assertThat(bucket.listPage(one).files())
                        .extracting(FileInfo::key)
                        .containsExactly(file);
                assertThat(bucket.versions().listPage(one, Optional.empty()).versions())
                        .extracting(version -> version.file().key())
                        .containsExactly(file);
                assertThat(bucket.listPage(top).commonPrefixes()).hasSize(setup == Setup.PLAIN ? 0 : 1);
                assertThat(countFiles()).isOne();
            }
            assertThat(feed()).extracting(Change::key).containsOnly(file);
            assertThatThrownBy(() -> Files.createFile(root.resolve("y"))).isInstanceOf(ForbiddenException.class);
        });
    }

    @ParameterizedTest
    @EnumSource
    void onlyFilesBlockTheDeleteOfABucket(Setup setup) {
        Bucket shown = prepare(setup);
        run(() -> {
            Path root = mount(shown);
            shown.put("d/1", new byte[1]);
            shown.put("d/2", new byte[1]);
            Files.delete(root.resolve("d/1"));
            Files.newOutputStream(root.resolve("a"), CREATE_NEW).write(1);
            assertThatThrownBy(() -> cluster.deleteBucket(BUCKET)).hasMessageFindingMatch("d/[12]'");

            for (FileVersion version : shown.versions().list("d/")) {
                if (!version.file().key().equals("d/")) {
                    shown.versions().delete(version.file().key(), version.file().version(), DeleteOptions.defaults());
                }
            }
            assertThat(root.resolve("d")).isEmptyDirectory();
            assertThat(countFiles()).isZero();
            cluster.deleteBucket(BUCKET);

            cluster.createBucket(BUCKET);
            assertThat(shown.list("")).isEmpty();
            assertThat(shown.list(ReservedKeys.DIRECTORY)).isEmpty();
        });
    }

    @Test
    void aFileThatOnlyResemblesAKeyOfAFileSystemIsAFile() {
        List<Script> writes = List.of(
                () -> bucket.put(RESERVATION, EMPTY),
                () -> bucket.put(RESERVATION, new byte[1], LEASE),
                () -> bucket.put(RESERVATION, EMPTY, LEASE.withMetadata(Map.of("data", "x"))),
                () -> bucket.put(RESERVATION, EMPTY, LEASE.withMetadata(Map.of("lease-owner", "data"))),
                () -> bucket.put(RESERVATION, EMPTY, LEASE.withContentType("data/x")),
                () -> bucket.put(RESERVATION, EMPTY, LEASE.withNotes(Notes.NONE.withTag("data"))),
                () -> bucket.put(RESERVATION, new byte[1], PutOptions.defaults().withFencingToken(1)),
                () -> bucket.put(ReservedKeys.RESERVATIONS + "a", EMPTY, LEASE),
                () -> bucket.put("d/", new byte[1], MARKER),
                () -> bucket.put("d/", EMPTY, MARKER.withNotes(MARKER.notes().with("data", "x"))),
                () -> Files.createDirectory(mount(bucket).resolve("d")));
        for (Script write : writes) {
            run(() -> {
                write.run();
                String key = Iterables.getOnlyElement(bucket.list("")).key();
                assertThat(bucket.listPage(ListOptions.prefix("").withDelimiter("/"))
                                .commonPrefixes())
                        .hasSize(1);
                assertThat(countFiles()).isOne();
                assertThat(feed()).anyMatch(change -> change.key().equals(key) && !change.deleted());
                assertThatThrownBy(() -> cluster.deleteBucket(BUCKET)).isInstanceOf(PreconditionFailedException.class);
                bucket.delete(key);
                assertThat(feed()).anyMatch(change -> change.key().equals(key) && change.deleted());
            });
        }
    }

    @Test
    void aFreeKeyDoesNotBecomeAFileInAFullBucket() {
        run(() -> {
            bucket.put("full", new byte[1]);
            allowFiles(1);
            bucket.put(RESERVATION, EMPTY, LEASE);
            bucket.put("d/", EMPTY, MARKER);
            for (String key : List.of(RESERVATION, "d/")) {
                List<Script> writes = List.of(
                        () -> bucket.put(key, new byte[1]),
                        () -> bucket.put(key, EMPTY, LEASE.withIfMatch("*").withMetadata(Map.of("data", "x"))),
                        () -> bucket.append(key, new ByteArrayInputStream(new byte[1]), PutOptions.defaults()),
                        () -> bucket.annotate(key, Optional.empty(), notes -> notes.with("data", "x".repeat(600))));
                for (Script write : writes) {
                    assertThatThrownBy(write::run).isInstanceOf(ForbiddenException.class);
                }
            }
            Files.setLastModifiedTime(mount(bucket).resolve("d"), FileTime.fromMillis(1));
            assertThat(countFiles()).isEqualTo(2);
        });
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "VERSIONED_AND_WRAPPED"})
    void nodesRemoveTheLeasesOfTheDeadAndNothingElse(Setup setup) {
        Bucket shown = prepare(setup);
        List<OutputStream> stalled = new ArrayList<>();
        run(() -> {
            stalled.add(Files.newOutputStream(mount(shown).resolve("stalled"), CREATE_NEW));
            FileChannel.open(mount(shown).resolve("locked"), CREATE, WRITE).lock();
            shown.put(RESERVATION, new byte[1]);
            if (setup != Setup.PLAIN) {
                shown.put(RESERVATION, EMPTY, LEASE);
            }
        });
        nodes.pass(Duration.ofMinutes(40));
        run(() ->
                Files.newOutputStream(mount(shown).resolve("young"), CREATE_NEW).write(1));
        nodes.pass(Duration.ofMinutes(35));
        clientNanos.addAndGet(Duration.ofMinutes(75).toNanos());
        run(() -> {
            assertThat(shown.versions().list(ReservedKeys.DIRECTORY))
                    .extracting(version -> version.file().key())
                    .containsOnly(RESERVATION, ReservedKeys.reservationOf("young"));
            assertThat(feed()).noneMatch(Change::deleted);
            assertThatThrownBy(() -> cluster.deleteBucket(BUCKET)).hasMessageContaining(RESERVATION);

            stalled.get(0).close();
            assertThat(shown.find("stalled")).isPresent();
        });
    }

    @Test
    void overlappingCopiesThatReplaceBothSucceed(@TempDir Path disk) throws IOException {
        Path local = Files.writeString(disk.resolve("local"), "second");
        for (int micros = 0; micros < 20_000; micros = 2 * micros + 300) {
            Duration delay = Duration.ofNanos(micros * 1000L);
            String name = "a" + micros;
            nodes.await(CompletableFuture.allOf(
                    start(() -> Files.copy(
                            new ByteArrayInputStream("first".getBytes(UTF_8)),
                            mount(bucket).resolve(name),
                            REPLACE_EXISTING)),
                    start(() -> {
                        threads.sleep(delay);
                        Files.copy(local, mount(bucket).resolve(name), REPLACE_EXISTING);
                    })));
            assertThat(new String(nodes.get(1, name), UTF_8)).isIn("first", "second");
        }
    }

    @Test
    void aCopyStaysExclusiveAfterAnotherCallHasDeletedItsTarget(@TempDir Path disk) {
        run(() -> {
            Path target = mount(bucket).resolve("a");
            for (Script delete : List.<Script>of(
                    () -> Files.deleteIfExists(target), () -> Files.copy(disk, target, REPLACE_EXISTING))) {
                delete.run();
                bucket.put("a", new byte[1]);
                assertThatThrownBy(() -> Files.copy(new ByteArrayInputStream(EMPTY), target))
                        .isInstanceOf(FileAlreadyExistsException.class);
            }
        });
    }
}

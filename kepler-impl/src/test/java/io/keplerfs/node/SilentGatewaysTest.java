package io.keplerfs.node;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A remote holder keeps its locks while one of its addresses works. The others keep their connections open, and pass nothing. */
@Tag("long")
class SilentGatewaysTest {
    /** A client waits 5 s longer than its timeout for a silent gateway, so even one such wait would end this lease. */
    private static final LeaseOptions SHORT = LeaseOptions.of("holder", Duration.ofSeconds(5));

    private final Deque<AutoCloseable> open = new ConcurrentLinkedDeque<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ScheduledExecutorService renewals = Executors.newScheduledThreadPool(2);

    /** A reservation is renewed only while its stream is reachable. */
    private final List<OutputStream> hanging = new ArrayList<>();

    private KeplerNode node;
    private Bucket here;

    /** Another address of the node. */
    private final class Relay {
        private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());

        /** The relay falls silent at the first request that passes this test. */
        volatile Predicate<String> fallsSilentAt = request -> false;

        volatile boolean dropsRequests;
        volatile boolean dropsResponses;

        Relay() throws IOException {
            open.push(listener);
            var unused = threads.submit(() -> {
                while (true) {
                    Socket client = listener.accept();
                    Socket server = new Socket(
                            InetAddress.getLoopbackAddress(), node.address().httpPort());
                    open.push(client);
                    open.push(server);
                    var unusedRequests = threads.submit(() -> pass(client, server, true));
                    var unusedResponses = threads.submit(() -> pass(server, client, false));
                }
            });
        }

        private boolean pass(Socket from, Socket to, boolean isRequest) throws IOException {
            try (from;
                    to) {
                byte[] bytes = new byte[8192];
                for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
                    if (isRequest && fallsSilentAt.test(new String(bytes, 0, count, StandardCharsets.ISO_8859_1))) {
                        dropsRequests = true;
                    }
                    if (!(isRequest ? dropsRequests : dropsResponses)) {
                        to.getOutputStream().write(bytes, 0, count);
                    }
                }
            }
            return true;
        }
    }

    @BeforeEach
    void start() throws Exception {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        open.push(node);
        here = node.cluster().createBucket("locks");
    }

    @AfterEach
    void close() throws Exception {
        renewals.shutdownNow();
        threads.shutdownNow();
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    private KeplerCluster through(List<Relay> relays) {
        List<String> urls = relays.stream()
                .map(relay -> "http://127.0.0.1:" + relay.listener.getLocalPort())
                .toList();
        KeplerCluster client = KeplerCluster.connect(String.join(",", urls));
        open.push(client);
        return client;
    }

    private List<Relay> relays(int count) throws IOException {
        List<Relay> relays = new ArrayList<>();
        while (relays.size() < count) {
            relays.add(new Relay());
        }
        return relays;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShortLeaseOutlivesFourSilentAddresses(boolean requestsArrive) throws Exception {
        List<Relay> relays = relays(5);
        Lease lease = Lease.acquire(through(relays).bucket("locks"), "job", SHORT);
        List<KeplerException> lost = new CopyOnWriteArrayList<>();
        for (Relay relay : relays.subList(0, 4)) {
            relay.dropsResponses = true;
            relay.dropsRequests = !requestsArrive;
        }
        var unused = lease.keepRenewing(renewals, lost::add);

        Set<String> versions = new HashSet<>();
        await().until(() ->
                !lost.isEmpty() || (versions.add(here.find("job").orElseThrow().etag()) && versions.size() == 5));

        assertThat(lost).isEmpty();
        assertThat(lease.release()).isTrue();
    }

    @Test
    void aLeaseThatIsAcquiredPastASilentAddressHasTimeLeft() throws Exception {
        List<Relay> relays = relays(2);
        relays.get(0).fallsSilentAt = request -> request.contains("If-Match");

        Lease lease = Lease.acquire(through(relays).bucket("locks"), "job", SHORT);

        assertThat(relays.get(0).dropsRequests).isTrue();
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void aWrappedBucketKeepsItsLeaseWhileAsyncCallsHoldEveryWorker() throws Exception {
        List<Relay> relays = relays(2);
        Bucket wrapped = withDefaultMethods(through(relays).bucket("locks"));
        Lease lease = Lease.acquire(wrapped, "job", SHORT);
        List<KeplerException> lost = new CopyOnWriteArrayList<>();
        occupyWorkers(wrapped, relays);
        var unused = lease.keepRenewing(renewals, lost::add);

        Set<String> versions = new HashSet<>();
        await().until(() ->
                !lost.isEmpty() || (versions.add(here.find("job").orElseThrow().etag()) && versions.size() == 4));

        assertThat(lost).isEmpty();
        assertThat(lease.release()).isTrue();
    }

    /** An acquisition reads the lock file first, as a holder does after a renewal with an unknown outcome. */
    @Test
    void aWrappedBucketReadsALockFileWhileAsyncCallsHoldEveryWorker() throws Exception {
        List<Relay> relays = relays(2);
        Bucket wrapped = withDefaultMethods(through(relays).bucket("locks"));
        // A client asks for the time before its first write, and the relay must fall silent only at the puts.
        wrapped.put("first", new byte[1]);
        List<CompletableFuture<FileInfo>> puts = occupyWorkers(wrapped, relays);

        assertThat(Lease.acquire(wrapped, "job", SHORT).isHeld()).isTrue();
        assertThat(puts).noneMatch(CompletableFuture::isDone);
    }

    private static List<CompletableFuture<FileInfo>> occupyWorkers(Bucket bucket, List<Relay> relays) {
        CountDownLatch swallowed = new CountDownLatch(64);
        relays.get(0).fallsSilentAt = request -> {
            if (request.startsWith("PUT /v1/files/locks/upload-")) {
                swallowed.countDown();
            }
            return true;
        };
        List<CompletableFuture<FileInfo>> puts = IntStream.range(0, 64)
                .mapToObj(i -> bucket.putAsync("upload-" + i, new byte[1]))
                .toList();
        await().until(() -> swallowed.getCount() == 0);
        return puts;
    }

    /** A decorator that passes on the abstract methods, and inherits the others. */
    private static Bucket withDefaultMethods(Bucket bucket) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            try {
                return method.isDefault()
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : method.invoke(bucket, arguments);
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        };
        return (Bucket) Proxy.newProxyInstance(Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, handler);
    }

    /** The holders share one test, because each has to outlast the 15 s of its lease. */
    @Test
    void fileLocksAndReservedNamesOutliveSilentAddresses() throws Exception {
        List<Relay> ofDeadCluster = relays(1);
        Path dead = root(through(ofDeadCluster).createBucket("dead"));
        for (int i = 0; i < 20; i++) {
            hanging.add(Files.newOutputStream(dead.resolve("file-" + i), CREATE_NEW));
        }
        ofDeadCluster.get(0).dropsRequests = true;

        List<Relay> relays = relays(3);
        Path holder = root(through(relays).bucket("locks"));
        FileLock lock = FileChannel.open(holder.resolve("lock"), CREATE, WRITE).lock();
        OutputStream reserved = Files.newOutputStream(holder.resolve("name"), CREATE_NEW);
        relays.get(0).dropsRequests = true;
        relays.get(1).dropsResponses = true;

        // In this bucket, each renewal is followed by the removal of the old versions.
        Bucket versioned = node.cluster().createBucket("versioned");
        node.cluster().changeBucket("versioned", settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        List<Relay> ofVersioned = relays(2);
        FileLock withVersions = FileChannel.open(
                        root(through(ofVersioned).bucket("versioned")).resolve("lock"), CREATE, WRITE)
                .lock();
        ofVersioned.get(0).fallsSilentAt = request -> request.startsWith("GET /v1/versions/");

        Set<List<String>> states = new HashSet<>();
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            states.add(
                    versioned.stream(ReservedKeys.DIRECTORY).map(FileInfo::etag).toList());
            return states.size() > 4 || !lock.isValid() || !withVersions.isValid();
        });

        assertThat(ofVersioned.get(0).dropsRequests).isTrue();
        assertThat(lock.isValid()).as("the lock").isTrue();
        assertThat(withVersions.isValid()).as("the lock with versions").isTrue();
        assertThatThrownBy(() -> Files.createFile(root(here).resolve("name")))
                .isInstanceOf(FileAlreadyExistsException.class);
        reserved.close();
        assertThat(here.exists("name")).isTrue();
        lock.channel().close();
    }

    private static Path root(Bucket bucket) {
        return KeplerFileSystems.of(bucket).getPath("/");
    }
}

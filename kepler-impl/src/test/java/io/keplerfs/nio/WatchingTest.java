package io.keplerfs.nio;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.channels.FileChannel;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The test reads the pages of the real feed itself, and so decides when the file system hears of a change. */
class WatchingTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static final WatchEvent.Kind<?>[] ALL = {ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE};

    private final List<SteppedFeed> feeds = new ArrayList<>();
    private FileSystem system;
    private WatchService service;
    private boolean failsNextListing;

    private static final class SteppedFeed implements Flow.Subscription {
        final Flow.Subscriber<? super Change> subscriber;
        Optional<?> cursor;
        boolean cancelled;

        SteppedFeed(Optional<?> cursor, Flow.Subscriber<? super Change> subscriber) {
            this.cursor = cursor;
            this.subscriber = subscriber;
            subscriber.onSubscribe(this);
        }

        void catchUp() throws IOException {
            ChangePage page;
            do {
                page = FILES.bucket.changePage(cursor.map(String.class::cast));
                page.changes().forEach(subscriber::onNext);
                cursor = Optional.of(page.cursor());
            } while (page.more());
        }

        @Override
        public void request(long count) {}

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    @BeforeEach
    void open() throws IOException {
        Bucket real = TestFiles.observed(Bucket.class, FILES.bucket, (method, arguments) -> {
            if (method.equals("listPage") && failsNextListing) {
                failsNextListing = false;
                throw new UnavailableException("the test refuses a listing");
            }
        });
        system = KeplerFileSystems.of((Bucket) Proxy.newProxyInstance(
                Bucket.class.getClassLoader(),
                new Class<?>[] {Bucket.class},
                (proxy, method, given) -> method.getName().equals("changes")
                        ? (Flow.Publisher<Change>) reader -> feeds.add(new SteppedFeed((Optional<?>) given[0], reader))
                        : Proxy.getInvocationHandler(real).invoke(real, method, given)));
        service = system.newWatchService();
        Files.createDirectory(system.getPath("/in"));
    }

    @AfterEach
    void close() throws IOException {
        system.close();
    }

    private WatchKey watch(String directory, WatchEvent.Kind<?>... kinds) throws IOException {
        return system.getPath(directory).register(service, kinds);
    }

    private SteppedFeed feed() {
        return feeds.get(feeds.size() - 1);
    }

    private List<String> events(WatchKey key) throws IOException {
        feed().catchUp();
        return text(key.pollEvents());
    }

    private static List<String> text(List<WatchEvent<?>> events) {
        return events.stream()
                .map(event -> event.kind().name().replace("ENTRY_", "") + " " + event.context()
                        + (event.count() == 1 ? "" : " x" + event.count()))
                .toList();
    }

    /** The feed has times in milliseconds. */
    private static void awaitNextMillisecond() throws IOException {
        var before = FILES.bucket.changePage(Optional.empty()).caughtUpAt();
        while (FILES.bucket.changePage(Optional.empty()).caughtUpAt().equals(before)) {
            Thread.onSpinWait();
        }
    }

    @Test
    void createModifyAndDeleteAreToldApart() throws IOException {
        FILES.put("in/old");
        WatchKey key = watch("/in", ALL);

        FILES.put("in/new", "in/old", "inbox", "elsewhere/in/new");
        assertThat(events(key)).containsExactly("CREATE new", "MODIFY old");
        FILES.put("in/new");
        FILES.bucket.delete("in/old");
        assertThat(events(key)).containsExactly("MODIFY new", "DELETE old");
        Files.move(FILES.path("/in/new"), FILES.path("/in/old"));
        assertThat(events(key)).containsExactlyInAnyOrder("CREATE old", "DELETE new");
    }

    @Test
    void whatHappenedBeforeTheRegistrationIsNoEventEvenIfTheFeedLags() throws IOException {
        watch("/", ALL);
        FILES.put("in/kept", "in/gone", "in/sub/a");
        FILES.bucket.delete("in/gone");
        awaitNextMillisecond();

        WatchKey key = watch("/in", ALL);

        assertThat(events(key)).isEmpty();
        feed().cursor = Optional.empty(); // as after a change of owners, which repeats the feed
        assertThat(events(key)).isEmpty();
    }

    @Test
    void aFileThatComesAndGoesBetweenTwoReadsIsReported() throws IOException {
        WatchKey key = watch("/in", ALL);
        awaitNextMillisecond();

        FILES.put("in/brief");
        FILES.bucket.delete("in/brief");

        assertThat(events(key)).containsExactly("CREATE brief", "DELETE brief");
    }

    @Test
    void aKeyWithOnlyCreateOrOnlyModifyMissesNoWrite() throws IOException {
        FILES.put("in/orders.csv", "config/old");
        WatchKey inbox = watch("/in", ENTRY_CREATE);
        WatchKey config = watch("/config", ENTRY_MODIFY);

        FILES.bucket.delete("in/orders.csv");
        FILES.bucket.delete("config/old");
        FILES.put("in/orders.csv", "config/new");

        assertThat(events(inbox)).containsExactly("CREATE orders.csv");
        assertThat(events(config)).containsExactly("MODIFY new");
    }

    @Test
    void aDirectoryWithoutAMarkerComesWithItsFirstFileAndGoesWithItsLast() throws IOException {
        WatchKey key = watch("/in", ALL);

        FILES.put("in/sub/a", "in/sub/deep/b");
        assertThat(events(key)).containsExactly("CREATE sub");
        FILES.bucket.delete("in/sub/deep/b");
        assertThat(events(key)).isEmpty();
        FILES.bucket.delete("in/sub/a");
        assertThat(events(key)).containsExactly("DELETE sub");
    }

    @Test
    void anInboxWithoutAMarkerIsStillWatchedAfterItWasEmpty() throws IOException {
        FILES.put("synced/a");
        WatchKey key = watch("/synced", ALL);

        FILES.bucket.delete("synced/a");
        assertThat(events(key)).containsExactly("DELETE a");
        FILES.put("synced/b");

        assertThat(events(key)).containsExactly("CREATE b");
    }

    @Test
    void aDeletedDirectorySignalsItsKeyAndEndsIt() throws IOException {
        WatchKey empty = watch("/in", ENTRY_CREATE);
        FILES.put("tree/a");
        FILES.bucket.put("tree/", new byte[0]);
        WatchKey tree = watch("/tree", ALL);
        WatchKey root = watch("/", ALL);

        Files.delete(FILES.path("/in"));
        FILES.bucket.delete("tree/");
        feed().catchUp();
        assertThat(service.poll()).isIn(empty, root);
        assertThat(service.poll()).isIn(empty, root);
        assertThat(empty.reset()).isFalse();
        assertThat(tree.isValid()).isTrue();

        FILES.bucket.delete("tree/a");
        assertThat(events(tree)).containsExactly("DELETE a");
        assertThat(tree.isValid()).isFalse();
        assertThat(events(root)).containsExactly("DELETE in", "DELETE tree");

        Files.createDirectory(FILES.path("/in"));
        assertThat(watch("/in", ALL)).isNotSameAs(empty);
    }

    @Test
    void notesAndKeysThatNoPathNamesAreNoEvents() throws IOException {
        FILES.put("in/a");
        WatchKey key = watch("/in", ALL);

        FILES.bucket.annotate("in/a", Optional.empty(), notes -> notes.with("seen", "yes"));
        FILES.put("in//b", "in/../c", "in/.");

        assertThat(events(key)).isEmpty();
    }

    @Test
    void locksAttributesAndClaimsAreNoEvents() throws IOException {
        FILES.put("in/a", "in/b");
        WatchKey root = watch("/", ALL);
        WatchKey key = watch("/in", ALL);

        try (FileChannel channel = FileChannel.open(FILES.path("/in/a"), StandardOpenOption.WRITE)) {
            assertThat(channel.lock().isValid()).isTrue();
            assertThat(events(root)).isEmpty();
        }
        Files.setLastModifiedTime(FILES.path("/in/a"), FileTime.fromMillis(0));
        Files.move(FILES.path("/in/b"), FILES.path("/in/c"), StandardCopyOption.ATOMIC_MOVE);

        assertThat(events(key)).containsExactlyInAnyOrder("CREATE c", "DELETE b");
        assertThat(events(root)).isEmpty();
    }

    @Test
    void aKeyIsQueuedOnceUntilItIsReset() throws IOException {
        WatchKey key = watch("/in", ALL);
        assertThat(service.poll()).isNull();

        for (int write = 0; write < 3; write++) {
            FILES.put("in/a");
            feed().catchUp();
        }
        assertThat(service.poll()).isSameAs(key);
        assertThat(service.poll()).isNull();
        assertThat(key.reset()).isTrue();
        assertThat(service.poll()).as("it still has events").isSameAs(key);
        assertThat(text(key.pollEvents())).containsExactly("CREATE a", "MODIFY a x2");
        assertThat(key.reset()).isTrue();
        assertThat(service.poll()).isNull();
    }

    @Test
    void aSecondRegistrationChangesTheKindsOfTheSameKey() throws IOException {
        FILES.put("in/a");
        WatchKey key = watch("in", ENTRY_CREATE);

        assertThat(watch("/in/.", ENTRY_DELETE)).isSameAs(key);

        FILES.put("in/b");
        FILES.bucket.delete("in/a");
        assertThat(events(key)).containsExactly("DELETE a");
        assertThat(key.watchable()).isEqualTo(system.getPath("in"));
    }

    @Test
    void allKeysShareOneSubscriptionThatEndsWithTheLast() throws IOException {
        WatchKey first = watch("/in", ALL);
        WatchKey second = system.getPath("/in").register(system.newWatchService(), ALL);
        FILES.put("in/a");
        feed().catchUp();

        first.cancel();
        FILES.put("in/b");

        assertThat(events(first)).as("pending events stay").containsExactly("CREATE a");
        assertThat(first.reset()).isFalse();
        assertThat(events(second)).containsExactly("CREATE a", "CREATE b");
        assertThat(feeds).singleElement().matches(feed -> !feed.cancelled);
        second.cancel();
        assertThat(feed().cancelled).isTrue();
    }

    @Test
    void aGapIsAnOverflowAndTheWatchContinuesOnceTheClusterIsBack() throws IOException {
        WatchKey key = watch("/in", ALL);
        FILES.put("in/missed");
        failsNextListing = true;

        feed().subscriber.onError(new PreconditionFailedException("the cluster was restored"));

        FILES.put("in/missed", "in/new");
        assertThat(events(key)).containsExactly("OVERFLOW null", "MODIFY missed", "CREATE new");
    }

    @Test
    void aFeedThatCannotContinueSignalsEveryKeyAndEndsIt() throws IOException {
        WatchKey key = watch("/in", ALL);

        feed().subscriber.onError(new NotFoundException("the bucket was deleted"));

        assertThat(service.poll()).isSameAs(key);
        assertThat(key.reset()).isFalse();
    }

    @Test
    void aFullKeyCountsFurtherEventsAsOverflow() throws IOException {
        BucketWatchKey key = (BucketWatchKey) watch("/in", ALL);

        for (int file = 0; file < BucketWatchKey.MAX_EVENTS + 3; file++) {
            key.report(ENTRY_CREATE, "file-" + file);
        }

        assertThat(text(key.pollEvents()))
                .hasSize(BucketWatchKey.MAX_EVENTS + 1)
                .endsWith("OVERFLOW null x3");
    }

    @Test
    void eventsKeepACopyOfTheListingRight() throws IOException {
        List<String> keys = List.of("in/a", "in/a/b", "in/a/c/d", "in/e", "in/f/g", "in/f/h", "in/f/");
        Random random = new Random(1);
        WatchKey key = watch("/in", ALL);
        Set<String> names = new HashSet<>();
        for (int step = 0; step < 300; step++) {
            String changed = keys.get(random.nextInt(keys.size()));
            if (random.nextInt(5) < 2) {
                FILES.put(changed);
            } else {
                FILES.bucket.delete(changed);
            }
            if (random.nextInt(3) == 0) {
                for (String event : events(key)) {
                    String name = event.split(" ")[1];
                    var unused = event.startsWith("DELETE") ? names.remove(name) : names.add(name);
                }
                try (Stream<Path> listed = Files.list(FILES.path("/in"))) {
                    assertThat(listed.map(path -> path.getFileName().toString()))
                            .as("step %d", step)
                            .containsExactlyInAnyOrderElementsOf(names);
                }
            }
        }
    }

    @Test
    void closingTheFileSystemWakesEveryWaitingThread() throws Exception {
        WatchKey key = watch("/in", ALL);
        List<CompletableFuture<Throwable>> ends = List.of(new CompletableFuture<>(), new CompletableFuture<>());
        for (CompletableFuture<Throwable> end : ends) {
            Thread waiting = new Thread(() -> end.complete(catchThrowable(service::take)));
            waiting.start();
            await().until(() -> waiting.getState() == Thread.State.WAITING);
        }

        system.close();

        for (CompletableFuture<Throwable> end : ends) {
            assertThat(end.get(1, MINUTES)).isInstanceOf(ClosedWatchServiceException.class);
        }
        assertThat(key.isValid()).isFalse();
        assertThat(feed().cancelled).isTrue();
        assertThatThrownBy(service::poll).isInstanceOf(ClosedWatchServiceException.class);
        assertThatThrownBy(() -> watch("/in", ALL)).isInstanceOf(ClosedWatchServiceException.class);
        assertThatThrownBy(system::newWatchService).isInstanceOf(ClosedFileSystemException.class);
    }

    @Test
    void badRegistrationsFailAsOnADisk() throws Exception {
        FILES.put("file");
        Path in = system.getPath("/in");

        assertThatThrownBy(() -> watch("/missing", ALL)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> watch("/file", ALL)).isInstanceOf(NotDirectoryException.class);
        assertThatThrownBy(() -> watch("/in", OVERFLOW)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> watch("/in", ENTRY_CREATE, null)).isInstanceOf(NullPointerException.class);
        assertThatThrownBy(() -> in.register(service, ALL, () -> "FILE_TREE"))
                .isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> FILES.path("/in").register(service, ALL))
                .isInstanceOf(ProviderMismatchException.class);
        try (WatchService ofDisk = FileSystems.getDefault().newWatchService()) {
            assertThatThrownBy(() -> in.register(ofDisk, ALL)).isInstanceOf(ProviderMismatchException.class);
        }
        assertThat(feeds).isEmpty();

        Object high =
                Class.forName("com.sun.nio.file.SensitivityWatchEventModifier").getEnumConstants()[0];
        assertThat(in.register(service, ALL, (WatchEvent.Modifier) high).isValid())
                .isTrue();
    }
}

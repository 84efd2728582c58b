package io.keplerfs.sim.pool;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.FileSystem;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches the directory of the pool in one bucket with the product's {@link WatchService}, and notes the last event of each name.
 *
 * <p>The subscription behind that service has a real thread. The simulation stands still while that thread runs, and the thread stands
 * still in each of its calls, which a thread of the simulation makes for it. So a seed still gives one run.
 */
final class Watcher {
    /** Takes the place of the subscription's pauses, which are in real time. */
    private static final Duration PAUSE = Duration.ofMillis(400);

    final String bucket;
    final boolean isWrapped;

    private final Pool pool;
    private final World world;
    private final UUID home;
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final Map<String, Event> lastEvents = new HashMap<>();
    private volatile Flow.@Nullable Subscription subscription;
    private @Nullable Connection connection;
    /** Changes that began before this time need have no event. */
    private long completeFromNanos = Long.MAX_VALUE;

    private boolean isStopped;
    private boolean hasEnded;

    private record Request(Method method, Object[] arguments, CompletableFuture<Object> answer) {}

    private record Event(boolean isDelete, long nanos) {}

    Watcher(Pool pool, String bucket, UUID home, boolean isWrapped) {
        this.pool = pool;
        this.world = pool.world;
        this.bucket = bucket;
        this.home = home;
        this.isWrapped = isWrapped;
    }

    /** Blocks until it is stopped, or its key is cancelled. */
    void run() throws IOException, InterruptedException {
        FileSystem files = pool.connect(home, Duration.ZERO).fileSystem(relay(Thread.currentThread()));
        try (WatchService service = files.newWatchService()) {
            WatchKey key = files.getPath("/" + (isWrapped ? "" : Tenant.FOLDER) + FilePair.DIRECTORY)
                    .register(service, ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE);
            completeFromNanos = world.loop.nowNanos();
            for (Request next = nextRequest(key); next != null && !isStopped; next = nextRequest(key)) {
                key.pollEvents().forEach(this::note);
                world.threads.sleep(PAUSE);
                answer(next);
            }
        } finally {
            hasEnded = true;
        }
    }

    boolean isWatching() {
        return completeFromNanos != Long.MAX_VALUE && !hasEnded;
    }

    void stop() {
        isStopped = true;
    }

    /** Says what the events lack, given the last read of a file. A file that came and went need have none. */
    Optional<String> gap(FilePair pair, int file, Seen last) {
        Event event = lastEvents.get(pair.name(file));
        long writtenNanos = pair.calls(call -> call.kind != Kind.HOLD && call.kind != Kind.REMOVAL)
                .filter(call -> call.version != null && call.version.equals(last.version()))
                .mapToLong(call -> call.calledNanos)
                .findFirst()
                .orElseGet(() -> last.exists() ? lastStoreNanos(pair, file) : pair.calls.get(0).calledNanos);
        boolean isTold = last.exists()
                ? event != null && !event.isDelete && event.nanos >= writtenNanos
                : event == null || event.isDelete;
        return isTold || writtenNanos <= completeFromNanos
                ? Optional.empty()
                : Optional.of("a watcher%s has missed a change: %s is %s, and its last event is %s%s"
                        .formatted(isWrapped ? " behind a wrapper" : "", pair.name(file), last, event, pair.history()));
    }

    /** The current version is no older than any store through a path, unless a removal or a merge has brought an older one back. */
    private static long lastStoreNanos(FilePair pair, int file) {
        boolean mayBeOlder = pair.hasRivals || pair.removals().anyMatch(removal -> removal.file == file);
        return pair.calls(call -> !mayBeOlder && call.isStoreOfPath() && call.target() == file)
                .mapToLong(call -> call.calledNanos)
                .max()
                .orElse(pair.calls.get(0).calledNanos);
    }

    private void note(WatchEvent<?> event) {
        world.count("watch " + event.kind());
        if (event.kind() == OVERFLOW) {
            completeFromNanos = world.loop.nowNanos();
            lastEvents.clear();
        } else {
            lastEvents.put(
                    String.valueOf(event.context()), new Event(event.kind() == ENTRY_DELETE, world.loop.nowNanos()));
        }
    }

    /** Waits in real time. Each request for more changes ends a pause of the subscription. */
    private @Nullable Request nextRequest(WatchKey key) throws InterruptedException {
        Request next = null;
        while (next == null && key.isValid()) {
            Objects.requireNonNull(subscription).request(1);
            next = requests.poll(1, TimeUnit.MILLISECONDS);
        }
        return next;
    }

    private void answer(Request request) {
        try {
            request.answer.complete(forward(request.method, request.arguments));
        } catch (IOException failure) {
            request.answer.completeExceptionally(failure);
        }
    }

    private Bucket relay(Thread own) {
        OwnProxy relay = (self, method, arguments) -> {
            if (method.getName().equals("name")) {
                return bucket;
            } else if (method.getName().equals("changes")) {
                return tapped((Flow.Publisher<?>) InvocationHandler.invokeDefault(self, method, arguments));
            } else if (Thread.currentThread() == own) {
                return forward(method, arguments);
            }
            Request request = new Request(method, arguments, new CompletableFuture<>());
            requests.add(request);
            try {
                return request.answer.get();
            } catch (ExecutionException failed) {
                throw Objects.requireNonNull(failed.getCause());
            } catch (InterruptedException cancelled) {
                throw new UnavailableException("the watch has ended", cancelled);
            }
        };
        return (Bucket) OwnProxy.of(relay, isWrapped ? Bucket.class : InnerBucket.class);
    }

    /** Like a remote client, it goes on at another node. */
    private Object forward(Method method, Object[] arguments) throws IOException {
        try {
            if (connection == null || connection.isDead()) {
                connection = pool.connect(home, Duration.ZERO);
            }
            Bucket real = connection.cluster.bucket(bucket);
            return method.invoke(isWrapped ? Tenant.of(real) : real, arguments);
        } catch (InvocationTargetException failed) {
            if (failed.getCause() instanceof Killed) {
                throw new UnavailableException("the node has died");
            } else if (failed.getCause() instanceof IOException failure) {
                throw failure;
            } else if (failed.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(failed);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private Flow.Publisher<Change> tapped(Flow.Publisher<?> changes) {
        return subscriber -> changes.subscribe(new Flow.Subscriber<Object>() {
            @Override
            public void onSubscribe(Flow.Subscription given) {
                subscription = given;
                subscriber.onSubscribe(given);
            }

            @Override
            public void onNext(Object change) {
                subscriber.onNext((Change) change);
            }

            @Override
            public void onError(Throwable failure) {
                subscriber.onError(failure);
            }

            @Override
            public void onComplete() {
                subscriber.onComplete();
            }
        });
    }
}

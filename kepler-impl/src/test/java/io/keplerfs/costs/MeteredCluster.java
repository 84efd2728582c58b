package io.keplerfs.costs;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import com.google.common.reflect.TypeToken;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.VirtualCluster;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.nio.VirtualEnvironment;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.whole.SimThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.time.Duration;
import java.time.Instant;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets real threads, such as those of a gateway, call the first of three simulated nodes, and counts the work of all three. Each async call
 * runs the simulation until it has its result. Virtual time stands still between calls, so the load of the machine changes no count.
 * Thread-safe.
 */
final class MeteredCluster {
    static final String BUCKET = "files";

    /** Longer than the last owner of a register waits before it runs its task. */
    private static final Duration BACKGROUND = Duration.ofSeconds(12);

    /** Longer than the random times of the disks and the network, so that answers always arrive in the same order. */
    private static final Duration NEAR = Duration.ofMillis(2);

    /** Both concern other threads. A write would ask the gateway's thread whether its client still waits, while that thread runs the write. */
    private static final Set<Class<?>> HIDDEN = Set.of(Waiting.Direct.class, Patience.Follower.class);

    private final StoreMeter meter = new StoreMeter();
    private final VirtualCluster cluster = VirtualCluster.withUsualSizes(3, meter::counted);
    private final Multiset<MessageKind> messages = EnumMultiset.create(MessageKind.class);
    private final IdentityHashMap<Object, Object> originals = new IdentityHashMap<>();
    private long earlierWrites;

    /** @param messages the requests from one node to another */
    record Work(Multiset<MessageKind> messages, long syncedWrites) {}

    /** @param slowNode 2 or 3. Each request to that node takes the delay */
    MeteredCluster(int slowNode, Duration delay) {
        cluster.network.weather(new SimNetwork.Weather(0, 0, 0));
        cluster.network.courier((from, to, kind) -> {
            if (!from.equals(to)) {
                messages.add(kind);
            }
            return (double) (to.equals(cluster.node(slowNode).id()) ? delay : NEAR).toMillis();
        });
    }

    /** Only its async calls work. */
    KeplerCluster firstNode() {
        return (KeplerCluster) Objects.requireNonNull(view(cluster.node(1).cluster));
    }

    synchronized long nanoTime() {
        return cluster.node(1).life().nanoTime();
    }

    synchronized long millis() {
        return cluster.millis();
    }

    FileSystem fileSystem(Bucket bucket) {
        return new VirtualEnvironment(1, new AtomicLong()) {
            @Override
            public long nanoTime() {
                return MeteredCluster.this.nanoTime();
            }

            @Override
            public Instant now() {
                return Instant.ofEpochMilli(millis());
            }

            @Override
            public void pause(Duration time) {
                pass(time);
            }
        }.fileSystem(bucket);
    }

    /** Lets the slow node answer earlier requests first. */
    synchronized void beginCount() {
        // A node reads the record of a bucket once in ten seconds, however many calls it serves.
        cluster.await(cluster.node(1).bucket().findAsync("any"));
        pass(Duration.ofSeconds(2));
        messages.clear();
        earlierWrites = meter.syncedWrites();
    }

    /** Includes the background work that the calls have caused. */
    synchronized Work endCount() {
        pass(BACKGROUND);
        return new Work(EnumMultiset.create(messages, MessageKind.class), meter.syncedWrites() - earlierWrites);
    }

    private synchronized void pass(Duration time) {
        cluster.pass(time);
    }

    private synchronized @Nullable Object view(@Nullable Object real) {
        if (real == null || SimThreads.API.stream().noneMatch(type -> type.isInstance(real))) {
            return real;
        }
        Class<?>[] types = TypeToken.of(real.getClass()).getTypes().interfaces().rawTypes().stream()
                .filter(type -> Modifier.isPublic(type.getModifiers()) && !HIDDEN.contains(type))
                .toArray(Class<?>[]::new);
        Object view = OwnProxy.of(
                (self, method, given) -> callWithWholeBody(real, method, given == null ? new Object[0] : given), types);
        originals.put(view, real);
        return view;
    }

    /** The thread that passes the body of a request also fills it, so another one must wait for its end. */
    private @Nullable Object callWithWholeBody(Object real, Method method, Object[] arguments) {
        if (arguments.length < 2 || !(arguments[1] instanceof PushedStream body)) {
            return call(real, method, arguments);
        }
        return CompletableFuture.completedFuture(body).thenComposeAsync(arriving -> {
            try {
                arguments[1] = PushedStream.of(arriving.readAllBytes());
            } catch (IOException broken) {
                throw new UncheckedIOException(broken);
            }
            return (CompletableFuture<?>) call(real, method, arguments);
        });
    }

    private synchronized @Nullable Object call(Object real, Method method, Object[] arguments) {
        for (int at = 0; at < arguments.length; at++) {
            arguments[at] = originals.getOrDefault(arguments[at], arguments[at]);
        }
        try {
            Object result = method.invoke(real, arguments);
            if (result instanceof CompletableFuture<?> answer) {
                boolean hasFailed = cluster.await(answer.handle((value, failure) -> failure != null));
                return hasFailed ? answer : answer.thenApply(this::view);
            }
            return view(result);
        } catch (IllegalAccessException | InvocationTargetException failure) {
            throw new CompletionException(failure);
        }
    }
}

package io.keplerfs.sim.whole;

import io.keplerfs.Bucket;
import io.keplerfs.Conflicts;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Versions;
import io.keplerfs.Waiting;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quotas;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Loop;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.restore.InnerAccessKeys;
import io.keplerfs.sim.SimProcess;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in a simulation. Each piece has a real thread, but only one thread runs at a time, and events of the loop decide
 * which. So a seed still gives one run. A thread stands still while its process is paused, and for ever once that is dead.
 */
public final class SimThreads implements AutoCloseable {
    /** A call to a node that has crashed gets no answer. */
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    /** The interfaces whose objects get a blocking view. */
    public static final List<Class<?>> API = List.of(
            KeplerCluster.class,
            Bucket.class,
            InnerBucket.class,
            FileSnapshot.class,
            Versions.class,
            PartUploads.class,
            PartUpload.class,
            Conflicts.class,
            ClusterAdmin.class,
            Mirrors.class,
            DataKeys.class,
            Quotas.class,
            AccessKeys.class,
            InnerAccessKeys.class,
            ClusterViews.class);

    private final Semaphore turnOfLoop = new Semaphore(0);
    private final List<Strand> strands = new ArrayList<>();
    private final Map<SimProcess, Long> stalledUntilNanos = new HashMap<>();
    private @Nullable Strand running;
    private boolean isOver;

    /** Blocking work. */
    public interface Work<T> {
        T run() throws Exception;
    }

    /** Surrounds each call that waits for a node. */
    public interface Gate {
        /** @param call returns when its result is complete */
        CompletableFuture<?> pass(Callable<CompletableFuture<?>> call) throws Exception;
    }

    /** Brings each request of a blocking call to its node. */
    public interface Carrier {
        /** Calls an async method of the target, and returns when its result is complete. */
        CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception;
    }

    /** Unwinds the threads that are left at the end. */
    public static final class Over extends Error {
        private static final long serialVersionUID = 1;
    }

    private final class Strand {
        final SimProcess life;
        final Semaphore turn = new Semaphore(0);

        @Nullable
        Thread thread;

        Strand(SimProcess life) {
            this.life = life;
        }

        void resumeUnlessStalled() {
            long leftNanos = stalledUntilNanos.getOrDefault(life, 0L) - life.nanoTime();
            if (leftNanos > 0) {
                life.schedule(Duration.ofNanos(leftNanos), this::resumeUnlessStalled);
            } else {
                resume();
            }
        }

        /** A thread that the end of the run has unwound may still have a timer. */
        void resume() {
            if (!strands.contains(this)) {
                return;
            }
            running = this;
            turn.release();
            turnOfLoop.acquireUninterruptibly();
        }
    }

    public <T> CompletableFuture<T> start(SimProcess life, Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        life.execute(() -> {
            Strand strand = new Strand(life);
            strands.add(strand);
            Thread thread = new Thread(() -> {
                strand.turn.acquireUninterruptibly();
                try {
                    result.complete(work.run());
                } catch (Exception | Error failure) {
                    result.completeExceptionally(failure);
                } finally {
                    strands.remove(strand);
                    turnOfLoop.release();
                }
            });
            strand.thread = thread;
            thread.setDaemon(true);
            thread.start();
            strand.resume();
        });
        return result;
    }

    /** Whether the calling thread is one of these. */
    public boolean ownsCaller() {
        Strand now = running;
        return now != null && Thread.currentThread().equals(now.thread);
    }

    /** The process of the calling thread. */
    public SimProcess life() {
        return Objects.requireNonNull(running).life;
    }

    /** Pauses the threads of a process, while its loop goes on. */
    public void stall(SimProcess life, Duration time) {
        stalledUntilNanos.put(life, life.nanoTime() + time.toNanos());
    }

    public void sleep(Duration time) {
        await(life().elapsed(time));
    }

    public void await(CompletableFuture<?> event) {
        Strand self = Objects.requireNonNull(running);
        if (!isOver) {
            event.whenComplete((result, failure) -> self.life.execute(self::resumeUnlessStalled));
            turnOfLoop.release();
            self.turn.acquireUninterruptibly();
        }
        if (isOver) {
            throw new Over();
        }
    }

    /** Returns a view of a cluster whose calls wait in virtual time. */
    public KeplerCluster blocking(KeplerCluster cluster) {
        return blocking(cluster, Callable::call);
    }

    public KeplerCluster blocking(KeplerCluster cluster, Gate gate) {
        return carried(
                cluster,
                (target, method, arguments) ->
                        gate.pass(() -> ended((CompletableFuture<?>) method.invoke(target, arguments))));
    }

    public KeplerCluster carried(KeplerCluster cluster, Carrier carrier) {
        return (KeplerCluster) Objects.requireNonNull(view(cluster, carrier));
    }

    private @Nullable Object view(@Nullable Object real, Carrier carrier) {
        Class<?>[] types = API.stream().filter(type -> type.isInstance(real)).toArray(Class<?>[]::new);
        return real == null || types.length == 0
                ? real
                : OwnProxy.of((view, method, arguments) -> call(real, view, method, arguments, carrier), types);
    }

    private @Nullable Object call(Object real, Object view, Method method, Object[] arguments, Carrier carrier)
            throws Throwable {
        if (method.getName().equals("append") && arguments[1] instanceof InputStream bytes) {
            return append(real, (String) arguments[0], bytes, (PutOptions) arguments[2], carrier);
        } else if (method.getName().equals("annotate")) {
            Method ofInner = InnerBucket.class.getMethod("annotate", method.getParameterTypes());
            return InvocationHandler.invokeDefault(view, ofInner, arguments);
        } else if (method.getName().equals("move") && arguments.length == 3 && view instanceof InnerBucket) {
            return InvocationHandler.invokeDefault(
                    view, InnerBucket.class.getMethod("move", method.getParameterTypes()), arguments);
        } else if (method.isDefault() && method.getReturnType() != CompletableFuture.class) {
            return InvocationHandler.invokeDefault(view, method, arguments);
        } else if (method.getName().equals("put")) {
            byte[] bytes = ((InputStream) arguments[1]).readAllBytes();
            PutOptions options = (PutOptions) arguments[2];
            return view instanceof Bucket bucket
                    ? bucket.put((String) arguments[0], bytes, options)
                    : Waiting.forResult(((PartUpload) view)
                            .putAsync((Integer) arguments[0], new ByteArrayInputStream(bytes), options));
        } else if (method.getName().equals("stream")) {
            return stream((FileSnapshot) view, (Long) arguments[0], (Long) arguments[1]);
        }
        try {
            return method.getReturnType() == CompletableFuture.class
                    ? carrier.send(real, method, arguments == null ? new Object[0] : arguments)
                            .thenApply(result -> view(result, carrier))
                    : view(method.invoke(real, arguments), carrier);
        } catch (InvocationTargetException failed) {
            throw Objects.requireNonNull(failed.getCause());
        }
    }

    /** A stream that breaks off does so at the node. */
    private static Object append(Object bucket, String key, InputStream content, PutOptions options, Carrier carrier)
            throws Exception {
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        InputStream body;
        try {
            content.transferTo(read);
            body = new ByteArrayInputStream(read.toByteArray());
        } catch (IOException broken) {
            body = new SequenceInputStream(new ByteArrayInputStream(read.toByteArray()), content);
        }
        Method async = AsyncAppends.class.getMethod(
                "appendAsync", String.class, InputStream.class, PutOptions.class, AsyncAppends.Guard.class);
        return Waiting.forResult(
                carrier.send(bucket, async, new Object[] {key, body, options, AsyncAppends.Guard.OPEN}));
    }

    /** Waits for a call in virtual time. */
    public <T> CompletableFuture<T> ended(CompletableFuture<T> call) {
        CompletableFuture<T> own = call.copy();
        Loop.Timer timer = life().schedule(
                        PATIENCE,
                        () -> own.completeExceptionally(new UnavailableException("the node does not answer")));
        await(own);
        timer.cancel();
        return own;
    }

    private static InputStream stream(FileSnapshot file, long offset, long length) {
        return new InputStream() {
            private @Nullable InputStream bytes;

            @Override
            public int read() throws IOException {
                return fetched().read();
            }

            @Override
            public int read(byte[] into, int at, int most) throws IOException {
                return fetched().read(into, at, most);
            }

            private InputStream fetched() throws IOException {
                if (bytes == null) {
                    bytes = new ByteArrayInputStream(Waiting.forResult(file.readAsync(offset, (int) length)));
                }
                return bytes;
            }
        };
    }

    @Override
    public void close() {
        isOver = true;
        List.copyOf(strands).forEach(Strand::resume);
    }
}

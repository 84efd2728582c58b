package io.keplerfs.junit;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the nodes, clusters and buckets that a test holds. Each is a proxy that looks for the real object at every call, so it outlives
 * a node. The proxies of buckets can also lose an answer. Thread-safe.
 */
final class Handles {
    private final AtomicBoolean losesNextAnswer = new AtomicBoolean();

    /** Whether the loss can also hit other writes than puts and appends. */
    private volatile boolean hitsAnyWrite;

    private interface Handler {
        @Nullable
        Object call(Method method, Object @Nullable [] arguments) throws Throwable;
    }

    void loseNextAnswer(boolean lose) {
        hitsAnyWrite = false;
        losesNextAnswer.set(lose);
    }

    void loseNextAnswerOfAnyWrite() {
        hitsAnyWrite = true;
        losesNextAnswer.set(true);
    }

    /** Whether the caller must lose the answer that it has. Only one caller is told so. */
    boolean takeLoss() {
        return losesNextAnswer.getAndSet(false);
    }

    KeplerNode node(TestNode node) {
        KeplerCluster cluster = cluster(() -> node.current().cluster());
        Handler handler = (method, arguments) -> switch (method.getName()) {
            case "cluster" -> cluster;
            case "close" -> {
                node.stop();
                yield null;
            }
            default -> forward(node.current(), method, arguments);
        };
        return (KeplerNode) proxy(node.toString(), handler, KeplerNode.class, NodeAdmin.class);
    }

    KeplerCluster cluster(Supplier<KeplerCluster> real) {
        Handler handler = (method, arguments) -> {
            Object result = forward(real.get(), method, arguments);
            if (result instanceof CompletableFuture<?> created
                    && method.getName().equals("createBucketAsync")) {
                return then(created, (bucket, next) -> next.complete(bucket(real, ((Bucket) bucket).name())));
            }
            return result instanceof Bucket bucket ? bucket(real, bucket.name()) : result;
        };
        return (KeplerCluster) proxy("test cluster", handler, KeplerCluster.class, ClusterAdmin.class);
    }

    private Bucket bucket(Supplier<KeplerCluster> cluster, String name) {
        Handler handler = (method, arguments) -> {
            boolean mayLose = losesNextAnswer.get() && isHit(method.getName());
            Object result = forward(cluster.get().bucket(name), method, arguments);
            if (mayLose && result instanceof CompletableFuture<?> put) {
                return then(put, this::loseOrDeliver);
            } else if (mayLose && result instanceof FileInfo written && takeLoss()) {
                throw lost(written);
            } else if (hitsAnyWrite
                    && result instanceof VersionId copy
                    && arguments != null
                    && arguments[1] instanceof PathChange.Move move
                    && takeLoss()) {
                throw lost(name, move.targetKey(), copy);
            }
            return result;
        };
        return (Bucket) proxy("bucket " + name, handler, Bucket.class, InnerBucket.class);
    }

    private boolean isHit(String method) {
        if (hitsAnyWrite) {
            return method.matches("(put|append|write|copy|join)(Async)?");
        }
        return method.matches("put(Async)?") || (method.matches("append(Async)?") && !isCalledByFileSystem());
    }

    /** A file system repeats its append by itself. A line of a log would thus use up the loss, and the test would see nothing of it. */
    private static boolean isCalledByFileSystem() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith("io.keplerfs.nio.")));
    }

    private void loseOrDeliver(Object written, CompletableFuture<Object> answer) {
        if (takeLoss()) {
            answer.completeExceptionally(lost((FileInfo) written));
        } else {
            answer.complete(written);
        }
    }

    private static IndeterminateException lost(FileInfo file) {
        return lost(file.bucket(), file.key(), file.version());
    }

    private static IndeterminateException lost(String bucket, String key, VersionId version) {
        return new IndeterminateException(
                "put " + bucket + "/" + key + ": the answer was lost, as loseNextAnswer() asked. Version " + version
                        + " may have been written. Repeating it is safe",
                version);
    }

    /** Unlike {@code thenApply}, this passes a failure on as it is. The futures of a node have no wrapper around it either. */
    private static CompletableFuture<Object> then(
            CompletableFuture<?> call, BiConsumer<Object, CompletableFuture<Object>> onSuccess) {
        CompletableFuture<Object> next = new CompletableFuture<>();
        call.whenComplete((result, failure) -> {
            if (failure == null) {
                onSuccess.accept(result, next);
            } else {
                next.completeExceptionally(failure);
            }
        });
        return next;
    }

    private static Object proxy(String description, Handler handler, Class<?>... types) {
        return OwnProxy.of(
                (self, method, arguments) -> switch (method.getName()) {
                    case "equals" -> self == arguments[0];
                    case "hashCode" -> System.identityHashCode(self);
                    case "toString" -> description;
                    case "admin" -> self;
                    default -> handler.call(method, arguments);
                },
                types);
    }

    private static @Nullable Object forward(Object target, Method method, Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        }
    }
}

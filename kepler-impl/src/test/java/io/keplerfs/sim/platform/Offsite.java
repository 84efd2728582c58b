package io.keplerfs.sim.platform;

import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** The target of the backup: a node in another place, whose requests take time, and which notes who reads and writes copies. */
final class Offsite {
    static final Target TARGET = Target.kepler("offsite", "http://offsite:3000", "key", "secret");

    /** A second, empty bucket there. */
    static final String OTHER_BUCKET = "other";

    private static final Set<String> WRITES =
            Set.of("put", "putNew", "overwrite", "replace", "delete", "redescribe", "extend");
    private static final int SLOWEST_MILLIS = 60;

    /** One request. The key is empty for a listing. */
    record Request(Instance sender, String method, String key) {
        boolean isWrite() {
            return WRITES.contains(method);
        }

        boolean isOfFile() {
            return !key.isEmpty() && !key.startsWith(SiteKeys.RESERVED);
        }

        boolean fetchesFile() {
            return method.equals("open") && isOfFile();
        }
    }

    final List<Request> requests = new ArrayList<>();

    /** The copies that the target does not give out. */
    final Set<String> unreadable = new HashSet<>();

    /** The copies for which the target wrongly answers "not found" to an instance that restores. */
    final Set<String> hidden = new HashSet<>();

    /** The same, only in {@link #OTHER_BUCKET}. */
    final Set<String> hiddenInOtherBucket = new HashSet<>();

    /** The copies whose writes fail as if the target were down. */
    final Set<String> unwritable = new HashSet<>();

    /** The copies whose writes the target refuses, while it takes all others. */
    final Set<String> refused = new HashSet<>();

    /** The copies whose writes get no answer. The first of them happens at {@link #applyLateWrites}. */
    final Set<String> stalled = new HashSet<>();

    /** The copies whose next write happens now, and again at {@link #applyLateWrites}. */
    final Set<String> doubled = new HashSet<>();

    /** Whether the sender has repeated such a write itself, and so knows of it. */
    boolean isDoubledBySender;

    /** The prefix of the target, for the sites that are opened from now on. */
    String prefix = "";

    boolean isDown;
    boolean refusesKey;

    private final Map<String, Callable<?>> lateWrites = new TreeMap<>();
    private long unansweredWrites;
    private final World world;
    private final WholeNode node;

    /** It lets time pass. */
    Offsite(World world) {
        this.world = world;
        node = world.elsewhere().newNode(true);
        node.start();
        world.becomesTrue(() -> node.ownership() != null, Duration.ofMinutes(1));
        for (String bucket : List.of(World.BUCKET, OTHER_BUCKET)) {
            ask(cluster ->
                    cluster.createBucket(bucket, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON)));
        }
    }

    interface Call<T> {
        T on(KeplerCluster cluster) throws IOException;
    }

    /** Calls the target as its owner does. It lets time pass. */
    <T> T ask(Call<T> call) {
        SimThreads.Work<T> work = () -> call.on(world.threads.blocking(node.cluster()));
        CompletableFuture<T> answer = world.threads.start(world.outside(), work);
        world.failureOf(answer);
        return answer.join();
    }

    /** Reads a copy of the production bucket without letting time pass. */
    CompletableFuture<byte[]> peek(String key) {
        return node.cluster().bucket(World.BUCKET).getAsync(key);
    }

    /** It lets time pass. */
    void applyLateWrites() {
        for (Callable<?> write : lateWrites.values()) {
            SimThreads.Work<?> work = write::call;
            world.failureOf(world.threads.start(world.outside(), work)).ifPresent(failure -> {
                throw new AssertionError(failure);
            });
        }
        lateWrites.clear();
    }

    long fetchedFiles() {
        return requests.stream().filter(Request::fetchesFile).count();
    }

    Site open(Instance sender, String bucket) {
        return open(sender, new SitePlace(bucket, ""));
    }

    Site open(Instance sender, SitePlace place) {
        String bucket = place.bucket();
        Site site = new KeplerSite(world.threads.blocking(node.cluster()), bucket, prefix + place.folder());
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (self, method, arguments) -> {
                    // No key of a KeplerFS target is safe from removing versions, and the warning would hide others.
                    if (method.getName().equals("adviceIfKeyRemovesVersions")) {
                        return Optional.empty();
                    } else if (method.getName().equals("unansweredWrites")) {
                        return unansweredWrites;
                    } else if (method.getName().equals("openSmall")) {
                        return InvocationHandler.invokeDefault(self, method, arguments);
                    } else if (method.getExceptionTypes().length > 0) {
                        Request request = new Request(sender, method.getName(), keyIn(method.getName(), arguments));
                        admit(request);
                        if (request.isWrite() && stalled.contains(request.key)) {
                            lateWrites.putIfAbsent(request.key, () -> method.invoke(site, arguments));
                            throw new UnavailableException("the target does not answer");
                        } else if (request.isWrite() && doubled.remove(request.key)) {
                            lateWrites.put(request.key, () -> method.invoke(site, arguments));
                            unansweredWrites += isDoubledBySender ? 1 : 0;
                        }
                    }
                    if (method.getName().equals("stat")
                            && (bucket.equals(OTHER_BUCKET) ? hiddenInOtherBucket : hidden)
                                    .contains(arguments[0].toString())
                            && !sender.servesFiles()) {
                        return Optional.empty();
                    }
                    try {
                        return method.invoke(site, arguments);
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                });
    }

    private static String keyIn(String method, Object[] arguments) {
        if (arguments == null || method.startsWith("list")) {
            return "";
        }
        return arguments[0] instanceof Site.Entry entry ? entry.key() : arguments[0].toString();
    }

    private void admit(Request request) throws IOException {
        world.threads.sleep(world.upTo(SLOWEST_MILLIS));
        if (isDown || (request.isWrite() && unwritable.contains(request.key))) {
            throw new UnavailableException("the target takes no connection");
        } else if (request.isWrite() && refused.contains(request.key)) {
            throw new InvalidRequestException("the target does not take this object");
        } else if (refusesKey) {
            throw new ForbiddenException("the target does not know the access key");
        } else if (request.fetchesFile() && unreadable.contains(request.key)) {
            throw new ForbiddenException("the copy is archived");
        }
        requests.add(request);
    }
}

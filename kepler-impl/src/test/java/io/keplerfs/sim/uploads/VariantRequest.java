package io.keplerfs.sim.uploads;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spring.serving.VariantMaker;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for one variant, in an instance of its own. While the workload has faults, the function and each write may stall for longer than
 * an erasure takes, the instance may be killed before any request, and a write may lose its answer.
 */
final class VariantRequest {
    private static final class Killed extends Error {}

    private final UploadsWorkload workload;
    private final UploadLaws laws;
    private final World world;
    private final String key;

    VariantRequest(UploadsWorkload workload, UploadLaws laws, String key) {
        this.workload = workload;
        this.laws = laws;
        this.world = workload.world;
        this.key = key;
    }

    /** Runs on a simulated thread. */
    boolean run() throws IOException {
        WholeNode node = world.someNode();
        if (!node.isServing()) {
            return false;
        }
        Bucket files = world.threads.blocking(node.cluster()).bucket(UploadsWorkload.BUCKET);
        KeplerCluster instance = world.threads.carried(node.cluster(), this::send);
        try {
            FileSnapshot before = files.snapshot(key, GetOptions.defaults());
            String expected = "variant of " + textOf(before);
            String served = textOf(new VariantMaker(instance)
                    .get(
                            () -> files.snapshot(key, GetOptions.defaults()),
                            world.oneIn(4) ? "large" : "small",
                            in -> out -> {
                                out.write(("variant of " + new String(in.readAllBytes(), UTF_8)).getBytes(UTF_8));
                                mayStall();
                            }));
            world.count("variant");
            if (files.head(key, GetOptions.defaults())
                    .etag()
                    .equals(before.info().etag())) {
                laws.require(served.equals(expected), "the variant of " + key + " is of another version");
            }
            return true;
        } catch (KeplerException | Killed failure) {
            world.count(failure instanceof Killed ? "kill of a maker" : "request without a variant");
            return false;
        }
    }

    private static String textOf(FileSnapshot file) throws IOException {
        return new String(file.stream().readAllBytes(), UTF_8);
    }

    private void mayStall() {
        if (workload.hasFaults() && world.oneIn(4)) {
            world.note("stall of a maker", key);
            world.threads.sleep(world.upTo(workload.longestStallMillis));
        }
    }

    private CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
        boolean writes = method.getName().equals("putAsync");
        if (writes) {
            mayStall();
        }
        if (workload.hasFaults() && world.oneIn(40)) {
            throw new Killed();
        }
        CompletableFuture<?> answer = world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
        return writes && workload.hasFaults() && world.oneIn(20)
                ? CompletableFuture.failedFuture(
                        new IndeterminateException("the test has lost an answer", VersionId.NONE))
                : answer;
    }
}

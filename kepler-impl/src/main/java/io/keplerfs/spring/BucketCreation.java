package io.keplerfs.spring;

import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;

/** Creates the buckets of {@code kepler.buckets} on a thread of its own, and tries until the cluster answers. Thread-safe. */
final class BucketCreation implements DisposableBean {
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** A lone node needs far less. A node without seeds that others have joined needs those, and must start without them. */
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(BucketCreation.class);

    private final KeplerCluster cluster;
    private final List<String> missing;
    private final Thread thread = new Thread(this::createAll, "kepler-buckets");

    private BucketCreation(KeplerCluster cluster, List<String> names) {
        this.cluster = cluster;
        this.missing = new CopyOnWriteArrayList<>(names);
    }

    static BucketCreation start(KeplerCluster cluster, List<String> names) {
        BucketCreation creation = new BucketCreation(cluster, names);
        creation.thread.setDaemon(true);
        creation.thread.start();
        return creation;
    }

    /** The buckets that are not known to exist yet. */
    List<String> missing() {
        return List.copyOf(missing);
    }

    void awaitBriefly() throws InterruptedException {
        thread.join(BRIEF_WAIT.toMillis());
    }

    private void createAll() {
        try {
            for (String name : missing()) {
                for (int attempt = 1; !create(name, attempt); attempt++) {
                    TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
                }
                missing.remove(name);
            }
        } catch (InterruptedException closing) {
            log.debug("the application stops before the buckets {} are created", missing);
        }
    }

    /** Returns false if another attempt can help. */
    private boolean create(String name, int attempt) throws InterruptedException {
        try {
            cluster.createBucketAsync(name).get();
            return true;
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof ForbiddenException forbidden) {
                log.warn("bucket {} of kepler.buckets is not created: {}", name, forbidden.getMessage());
                return true;
            } else if (attempt == 1) {
                log.info("bucket {} is created as soon as the cluster answers: {}", name, failed.getMessage());
            }
            return false;
        }
    }

    @Override
    public void destroy() {
        thread.interrupt();
    }
}

package io.keplerfs.follow.targets;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.ForbiddenException;
import io.keplerfs.text.HostText;
import io.keplerfs.text.UrlHost;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The way to one target, which all its buckets share: connections, proxy, credentials, trust and bandwidth. Thread-safe. */
public final class TargetLink implements AutoCloseable {
    /** A stream takes the bandwidth of a tenth of a second at once, so that each of several requests keeps moving. */
    private static final int TURNS_PER_SECOND = 10;

    private final Target target;
    private final FollowClock clock;
    private final RandomGenerator random;

    @GuardedBy("this")
    private @Nullable TargetConnections connections;

    @GuardedBy("this")
    private @Nullable AwsCredentials aws;

    @GuardedBy("this")
    private boolean isClosed;

    /** When the bytes so far will have passed a line with the bandwidth of the target. */
    @GuardedBy("this")
    private long freeNanos;

    private final ThreadFactory threads;
    private final IntFunction<ExecutorService> workers;

    /** @param random thread-safe */
    public TargetLink(Target target, FollowClock clock, ThreadFactory threads, RandomGenerator random) {
        this(
                target,
                clock,
                threads,
                count ->
                        new ThreadPoolExecutor(count, count, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads),
                random);
    }

    /** @param workers makes a pool of so many workers. A simulation passes one that runs the files in their order */
    public TargetLink(
            Target target,
            FollowClock clock,
            ThreadFactory threads,
            IntFunction<ExecutorService> workers,
            RandomGenerator random) {
        this.target = target;
        this.clock = clock;
        this.threads = threads;
        this.workers = workers;
        this.random = random;
        this.freeNanos = clock.nanoTime();
    }

    public Target target() {
        return target;
    }

    public FollowClock clock() {
        return clock;
    }

    public ThreadFactory threads() {
        return threads;
    }

    /** Makes the workers of one restore, verification or import. The caller shuts them down. */
    public ExecutorService newWorkers(int count) {
        return workers.apply(count);
    }

    public RandomGenerator random() {
        return random;
    }

    /** Loads OkHttp and reads the authorities at the first call. */
    public synchronized TargetConnections connections() throws IOException {
        if (isClosed) {
            throw TargetConnections.closed(target);
        } else if (connections == null) {
            connections = new TargetConnections(target);
        }
        return connections;
    }

    private Optional<UrlHost> proxy() {
        return target.proxy().flatMap(UrlHost::of);
    }

    /** Asks for the credentials of the next request. The text of the supplier's failure may have a secret, so only its type is told. */
    public TargetCredentials credentials() throws IOException {
        if (target.usesAwsCredentials()) {
            return credentialsOfAws();
        }
        TargetCredentials now;
        try {
            now = Objects.requireNonNull(target.credentials());
        } catch (RuntimeException failure) {
            throw new TargetDownException(
                    "the supplier of credentials for target " + target + " has failed with "
                            + failure.getClass().getName(),
                    failure);
        }
        if ((target.kind() != Target.Kind.KEPLER && now.secret().isEmpty())
                || (target.kind() == Target.Kind.S3 && now.accessKeyId().isEmpty())) {
            throw new TargetDownException("the supplier of credentials for target " + target + " has given empty ones");
        }
        return now;
    }

    /** Without credentials this instance can back nothing up, so that counts as a refusal. */
    private TargetCredentials credentialsOfAws() throws IOException {
        try {
            return aws().current();
        } catch (RuntimeException failure) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException(
                        "the request for the credentials of target " + target + " was interrupted");
            }
            throw new ForbiddenException(
                    "the AWS SDK has found no credentials for target " + target
                            + ". Give this process a role, and for a web identity, as on EKS, add"
                            + " software.amazon.awssdk:sts. The logger software.amazon.awssdk.auth has the reasons at the level DEBUG",
                    failure);
        }
    }

    private synchronized AwsCredentials aws() throws IOException {
        if (isClosed) {
            throw TargetConnections.closed(target);
        } else if (aws == null) {
            aws = new AwsCredentials();
        }
        return aws;
    }

    /**
     * Returns the URL to send a request to. MinIO and Tomcat refuse a host name with an underscore in the header Host, so such a
     * name becomes its IP address.
     */
    public URI resolved(URI url) throws UnknownHostException {
        if (url.getHost() != null) {
            return url;
        }
        UrlHost named = UrlHost.of(url).orElseThrow();
        String address = HostText.bracketed(InetAddress.getByName(named.name()).getHostAddress());
        return URI.create(url.getScheme() + "://" + address + (named.port() < 0 ? "" : ":" + named.port())
                + url.getRawPath() + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()));
    }

    /** Words to follow "takes no connection" and the like, because the proxy may be at fault. */
    public String throughProxy() {
        return proxy().map(proxy -> " (through the proxy " + proxy.name() + ":" + proxy.port() + ")")
                .orElse("");
    }

    /** Waits until the bandwidth of the target allows to send so many bytes. */
    public void pace(long bytes) throws InterruptedIOException {
        if (target.bytesPerSecond().isPresent()) {
            clock.pauseCall(Duration.ofNanos(reserve(bytes)));
        }
    }

    private synchronized long reserve(long bytes) {
        long now = clock.nanoTime();
        long waitNanos = Math.max(0, freeNanos - now);
        freeNanos =
                now + waitNanos + (long) (bytes * 1e9 / target.bytesPerSecond().orElseThrow());
        return waitNanos;
    }

    /** Returns a stream that is read no faster than the bandwidth of the target allows. */
    public InputStream paced(InputStream content) {
        if (target.bytesPerSecond().isEmpty()) {
            return content;
        }
        long turnBytes = target.bytesPerSecond().getAsLong() / TURNS_PER_SECOND;
        return new FilterInputStream(content) {
            @Override
            public int read() throws IOException {
                pace(1);
                return in.read();
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = in.read(into, offset, (int) Math.min(length, turnBytes));
                pace(Math.max(0, count));
                return count;
            }
        };
    }

    /** Breaks off all requests. */
    @Override
    public synchronized void close() {
        isClosed = true;
        if (connections != null) {
            connections.close();
        }
        if (aws != null) {
            aws.close();
        }
    }
}

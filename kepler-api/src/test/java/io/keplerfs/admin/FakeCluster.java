package io.keplerfs.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.ClusterStatus;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerListener;
import io.keplerfs.ListOptions;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Subscription;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Keeps buckets in memory, and fails when a test wants it to. Tests of the gateway and of the commands use it. Thread-safe. */
public final class FakeCluster implements KeplerCluster, ClusterAdmin {
    public static final NodeId SELF = id(1);
    public static final NodeId OTHER = id(2);
    static final Instant NOW = Instant.parse("2026-03-04T05:06:07.089Z");

    /** JSON cuts it to whole microseconds. */
    private static final Duration UNEVEN_TRIP = Duration.ofNanos(1_500_999);

    public volatile NodeHealth health = new NodeHealth(true, true, 1, false, "all members answer", "");
    public volatile Optional<UUID> clusterId = Optional.of(new UUID(0, 0xc0ffee));
    public volatile List<Member> members =
            List.of(member(1, MemberState.ALIVE, true), member(2, MemberState.DEAD, true, UNEVEN_TRIP));

    /** 0 while the answering node has not joined. */
    public volatile long epoch = 7;

    /** The key of the last question for owners. */
    public volatile String lastOwnersKey = "";

    public final NavigableMap<String, FakeBucket> buckets = new ConcurrentSkipListMap<>();
    public final AtomicInteger statusCalls = new AtomicInteger();
    public final FakeViews views = new FakeViews();
    public final FakeUpgrade upgrade = new FakeUpgrade();
    public final FakeRepair repair = new FakeRepair();

    final int maxPageSize;
    private final AtomicLong versions = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> nextFailure = new AtomicReference<>();
    private volatile Optional<KeplerException> lastingFailure = Optional.empty();
    private volatile boolean closed;

    /** Its pages have at most two entries, so a caller that reads only the first page is noticed. */
    public FakeCluster() {
        this(2);
    }

    public FakeCluster(int maxPageSize) {
        this.maxPageSize = maxPageSize;
    }

    /** Makes the next asynchronous call fail. */
    public void failNext(Throwable failure) {
        nextFailure.set(failure);
    }

    /** Makes every later call fail. */
    public void failWith(KeplerException outcome) {
        lastingFailure = Optional.of(outcome);
    }

    public boolean isClosed() {
        return closed;
    }

    public byte[] content(String bucket, String key) {
        return bucket(bucket).files.get(key).content();
    }

    /** Adds a losing version of a conflict, and returns its id. */
    public VersionId addConflict(String bucket, String key, byte[] content) {
        FileInfo loser = new FileInfo(
                bucket,
                key,
                content.length,
                nextVersion(),
                "text/plain",
                Map.of(),
                NOW,
                Optional.empty(),
                Notes.NONE,
                false);
        bucket(bucket).addConflict(loser, content);
        return loser.version();
    }

    VersionId nextVersion() {
        return new VersionId(new UUID(7, versions.incrementAndGet()));
    }

    /** Completes with the result of the call, or with the failure that a test has set. */
    <T> CompletableFuture<T> answer(Call<T> call) {
        Throwable failure = nextFailure.getAndSet(null);
        return failure == null ? resultOf(call) : CompletableFuture.failedFuture(failure);
    }

    private <T> CompletableFuture<T> resultOf(Call<T> call) {
        try {
            requireWorking();
            return completedFuture(call.run());
        } catch (Exception outcome) {
            return CompletableFuture.failedFuture(outcome);
        }
    }

    @FunctionalInterface
    interface Call<T> {
        T run() throws Exception;
    }

    @Override
    public CompletableFuture<BucketInfo> createBucketAsync(String name, BucketSettings settings) {
        return createBucketAsync(name).thenApply(bucket -> new BucketInfo(name, NOW, settings));
    }

    @Override
    public CompletableFuture<BucketInfo> bucketInfoAsync(String name) {
        // The gateway asks this beside other calls, so it leaves the next failure to them.
        return resultOf(() -> {
            requireBucket(name);
            return new BucketInfo(name, Instant.EPOCH, BucketSettings.DEFAULTS);
        });
    }

    @Override
    public CompletableFuture<BucketInfo> replaceSettingsAsync(BucketInfo seen, BucketSettings settings) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Bucket> createBucketAsync(String name) {
        return answer(() -> {
            FakeBucket bucket = bucket(name);
            buckets.putIfAbsent(name, bucket);
            return bucket;
        });
    }

    @Override
    public ClusterAdmin admin() {
        return this;
    }

    @Override
    public FakeBucket bucket(String name) {
        FakeBucket existing = buckets.get(name);
        return existing == null ? new FakeBucket(this, name) : existing;
    }

    private void requireWorking() throws KeplerException {
        if (lastingFailure.isPresent()) {
            throw lastingFailure.get();
        }
    }

    void requireBucket(String name) throws KeplerException {
        requireWorking();
        if (!buckets.containsKey(name)) {
            throw new NotFoundException("there is no bucket " + name + "; createBucket(\"" + name + "\") makes it");
        }
    }

    @Override
    public CompletableFuture<List<BucketInfo>> bucketsAsync() {
        return answer(() -> buckets.keySet().stream()
                .map(name -> new BucketInfo(name, NOW, BucketSettings.DEFAULTS))
                .toList());
    }

    @Override
    public CompletableFuture<BucketPage> bucketPageAsync(ListOptions options) {
        return bucketsAsync().thenApply(all -> {
            List<BucketInfo> rest = all.stream()
                    .filter(bucket -> bucket.name().startsWith(options.prefix())
                            && bucket.name().compareTo(options.after().orElse("")) > 0)
                    .toList();
            int size = options.pageSize();
            return rest.size() > size
                    ? new BucketPage(
                            rest.subList(0, size),
                            Optional.of(rest.get(size - 1).name()))
                    : new BucketPage(rest, Optional.empty());
        });
    }

    @Override
    public CompletableFuture<Void> deleteBucketAsync(String name) {
        return answer(() -> {
            requireBucket(name);
            if (!bucket(name).files.isEmpty()) {
                throw new PreconditionFailedException("bucket " + name + " holds files; delete them first");
            }
            buckets.remove(name);
            return null;
        });
    }

    @Override
    public CompletableFuture<ClusterStatus> statusAsync() {
        statusCalls.incrementAndGet();
        return answer(
                () -> new ClusterStatus(SELF, health, clusterId, epoch, true, 3, 2, 1, 1, members, Optional.empty()));
    }

    @Override
    public CompletableFuture<List<Member>> manifestOwnersAsync(String bucket, String key) {
        lastOwnersKey = key;
        return answer(() -> List.of(members.get(1), members.get(0)));
    }

    public static NodeId id(int number) {
        return new NodeId(new UUID(number, number));
    }

    public static Member member(int number, MemberState state, boolean owner) {
        return member(number, state, owner, Duration.ofNanos(1_500_000));
    }

    private static Member member(int number, MemberState state, boolean owner, Duration roundTrip) {
        return new Member(
                id(number),
                "node-" + number,
                number == 1 ? "rack-1" : "",
                number,
                new NodeAddress("127.0.0.1", 3000 + number, 4000 + number, 5000 + number),
                state,
                5,
                owner,
                owner ? 0.5 : 0,
                number == 1 ? 12 : -1,
                number == 1 ? 3_400_000 : -1,
                number == 1
                        ? Optional.empty()
                        : Optional.of(new Contact(Duration.ofMillis(2_500), Optional.of(roundTrip))));
    }

    @Override
    public CompletableFuture<ChunkReport> chunkAsync(ChunkId id) {
        var need = new ChunkReport.Need(
                new VersionId(new UUID(1, 2)), "photos", "cat", ChunkReport.Need.State.REF, Instant.EPOCH);
        var copy = new ChunkReport.Copy(
                new NodeId(new UUID(0, 1)), true, ChunkReport.Copy.State.LIVE, "kept for photos/cat", List.of(need));
        return CompletableFuture.completedFuture(new ChunkReport(id, 4, true, List.of(copy)));
    }

    @Override
    public Subscription onEvent(KeplerListener listener) {
        return () -> {};
    }

    @Override
    public AccessKeys accessKeys() {
        throw new UnsupportedOperationException("tests of access keys use real nodes");
    }

    /** It has no mirror. */
    @Override
    public Mirrors mirrors() {
        return (Mirrors) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Mirrors.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "list" -> List.of();
                    case "listAsync" -> CompletableFuture.completedFuture(List.of());
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    /** It has counted no bucket. */
    @Override
    public Quotas quotas() {
        UsagePage empty = new UsagePage(List.of(), Optional.empty());
        return (Quotas) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Quotas.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "usagePage" -> empty;
                    case "usagePageAsync" -> completedFuture(empty);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    @Override
    public DataKeys dataKeys() {
        throw new UnsupportedOperationException("tests of data keys use real nodes");
    }

    @Override
    public FakeUpgrade upgrade() {
        return upgrade;
    }

    @Override
    public FakeViews views() {
        return views;
    }

    @Override
    public FakeRepair repair() {
        return repair;
    }

    @Override
    public CompletableFuture<List<ChunkId>> chunksAsync(String bucket, String key, long from, int limit) {
        return answer(() -> {
            bucket(bucket).stored(key);
            return LongStream.range(from, Math.min(3, from + limit))
                    .mapToObj(place -> ChunkId.of(ByteBuffer.wrap((bucket + key + place).getBytes(UTF_8))))
                    .toList();
        });
    }

    @Override
    public void close() {
        closed = true;
    }
}

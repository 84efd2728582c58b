package io.keplerfs.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileStream;
import io.keplerfs.GetOptions;
import io.keplerfs.HttpAnswer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.Subscription;
import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.node.host.ApiCalls;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.values.VersionId;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeplerObservationsTest {
    private static final byte[] CONTENT = {1, 2, 3};

    private static KeplerNode node;
    private static KeplerCluster remote;

    private final ObservationRegistry registry = ObservationRegistry.create();
    private final List<Observation.Context> ended = new CopyOnWriteArrayList<>();
    private final AtomicInteger running = new AtomicInteger();
    private final String name = "b-" + UUID.randomUUID();

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void stop() {
        remote.close();
        node.close();
    }

    @BeforeEach
    void record() throws KeplerException {
        node.cluster().createBucket(name).put("secret.txt", CONTENT);
        handle(context -> running.incrementAndGet(), context -> {
            running.decrementAndGet();
            ended.add(context);
        });
    }

    @AfterEach
    void nothingStaysOpen() {
        assertThat(running).hasValue(0);
        assertThat(registry.getCurrentObservation()).isNull();
    }

    /** The compiler demands only the abstract methods. A default one that is not forwarded would run on the wrapper. */
    @Test
    void everyMethodButTheListingsIsForwarded() throws ReflectiveOperationException {
        for (Method method : ApiCalls.methods()) {
            Class<?> handle = method.getDeclaringClass();
            if (handle != Subscription.class) {
                Class<?> observed = Class.forName("io.keplerfs.micrometer.observed.Observed" + handle.getSimpleName());
                assertThat(observed.getMethod(method.getName(), method.getParameterTypes())
                                .isDefault())
                        .as(method.toString())
                        .isEqualTo(List.of(Iterable.class, Stream.class).contains(method.getReturnType()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileLockLeavesNoErrorSpan(boolean isRemote) throws IOException {
        Bucket bucket = KeplerObservations.of(registry).observe(plain(isRemote)).bucket(name);
        for (int holder = 0; holder < 2; holder++) {
            try (FileSystem files = KeplerFileSystems.of(bucket);
                    FileChannel channel = FileChannel.open(files.getPath("secret.txt"), StandardOpenOption.WRITE)) {
                assertThat(channel.tryLock()).isNotNull();
            }
        }

        assertThat(ended).isNotEmpty().allMatch(span -> span.getError() == null);
    }

    @Test
    void noHandleOrStreamHidesInsideAnotherResult() {
        assertThat(ApiCalls.methods())
                .flatMap(method -> ApiCalls.resultOf(method).getType() instanceof ParameterizedType outer
                        ? List.of(outer.getActualTypeArguments())
                        : List.of())
                .noneMatch(inner -> inner instanceof Class<?> type
                        && (InputStream.class.isAssignableFrom(type) || type.isInterface()));
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyAsyncMethodIsOneSpanBelowTheCallers(boolean isRemote) throws Exception {
        ApiCalls calls = new ApiCalls(KeplerObservations.of(registry).withKeys().observe(plain(isRemote)), name, 3);
        Observation request = Observation.createNotStarted("request", registry);
        for (Method method : ApiCalls.asyncMethods()) {
            if (method.toString().matches(".*AccessKeys.(create|importKey).*")) {
                continue; // the first key would lock the other tests out
            }
            ApiCalls.Prepared call = calls.prepare(method);
            ended.clear();

            CompletableFuture<?> future = request.scopedChecked(call::start);
            boolean failed = future.handle((result, failure) -> failure != null).get();

            assertThat(ended).as(method.toString()).singleElement().satisfies(span -> {
                assertThat(span.getParentObservation()).isSameAs(request);
                assertThat(value(span, "kepler.operation") + "Async").endsWith(method.getName());
                assertThat(value(span, "kepler.outcome").equals("ok")).isNotEqualTo(failed);
                if (ApiCalls.succeeds(method)) {
                    assertThat(value(span, "kepler.bucket")).isEqualTo(name);
                }
            });
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blockingCallsListingsAndStreamsAreSpansBelowTheCallers(boolean isRemote) throws Exception {
        Bucket bucket = KeplerObservations.of(registry)
                .withKeys()
                .observe(plain(isRemote))
                .bucket(name);
        Observation request = Observation.createNotStarted("request", registry);

        FileStream stream = request.scopedChecked(() -> {
            bucket.put("a", CONTENT);
            bucket.move("a", "b");
            assertThat(bucket.get("b")).isEqualTo(CONTENT);
            assertThat(bucket.stream(ListOptions.prefix("").withPageSize(1))
                            .limit(2)
                            .count())
                    .isEqualTo(2);
            bucket.versions().find("b", Optional.empty());
            try (InputStream part = bucket.snapshot("b", GetOptions.defaults()).stream()) {
                assertThat(part.read()).isEqualTo(1);
            }
            return bucket.open("b");
        });
        assertThat(onOtherThread(new FutureTask<>(stream::readAllBytes))).isEqualTo(CONTENT);
        stream.close();

        assertThat(ended)
                .map(span -> value(span, "kepler.operation") + " " + value(span, "kepler.key"))
                .containsExactly(
                        "put a",
                        "move b",
                        "get b",
                        "listPage ",
                        "listPage ",
                        "versions.find b",
                        "snapshot b",
                        "read b",
                        "open b",
                        "read b");
        assertThat(ended).allSatisfy(span -> {
            assertThat(span.getParentObservation()).isSameAs(request);
            assertThat(value(span, "kepler.bucket")).isEqualTo(name);
            assertThat(value(span, "kepler.outcome")).isEqualTo("ok");
        });
    }

    @Test
    void noKeyShowsUnlessItIsAskedForNotEvenInAnError() {
        Bucket bucket = KeplerObservations.of(registry).observe(node.cluster()).bucket(name);

        assertThatThrownBy(() -> bucket.get("secret.pdf"))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("secret");

        assertThat(ended).singleElement().satisfies(span -> {
            assertThat(value(span, "kepler.outcome")).isEqualTo("not_found");
            assertThat(span + Throwables.getStackTraceAsString(span.getError())).doesNotContain("secret");
        });
    }

    @Test
    void timersHaveNoBucketOrKeyAndLiveBesideThoseOfTheNode() throws KeplerException {
        PrometheusMeterRegistry meters =
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT).throwExceptionOnRegistrationFailure();
        registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        KeplerObservations observations = KeplerObservations.of(registry).withKeys();
        try (KeplerMeters ofNode = new KeplerMeters(node)) {
            ofNode.bindTo(meters);
            KeplerCluster twice = observations.observe(observations.observe(node.cluster()));

            twice.bucket(name).put("secret.txt", CONTENT);
            twice.buckets();

            assertThat(meters.get("kepler.calls").tag("call", "put").timer().count())
                    .isOne();
            assertThat(meters.get("kepler.operations")
                            .tag("kepler.operation", "put")
                            .timer()
                            .count())
                    .isOne();
            assertThat(meters.scrape()
                            .lines()
                            .filter(line -> line.startsWith("kepler_operations"))
                            .collect(Collectors.joining()))
                    .contains("kepler_operation=\"buckets\"")
                    .doesNotContain(name, "secret");
        }
    }

    @Test
    void aCallbackRunsAfterTheSpanAndInTheCallersScopeWhichThenLeavesItsThread() throws Exception {
        CompletableFuture<FileInfo> put = new CompletableFuture<>();
        Bucket bucket = answering(put);
        Observation request = Observation.createNotStarted("request", registry);
        CompletableFuture<List<Object>> inCallback = request.scoped(() -> bucket.putAsync("a", CONTENT))
                .thenApply(file -> List.of(ended.size(), registry.getCurrentObservation()));

        Observation afterwards = onOtherThread(new FutureTask<>(() -> {
            put.complete(null);
            return registry.getCurrentObservation();
        }));

        assertThat(inCallback).isCompletedWithValue(List.of(1, request));
        assertThat(afterwards).isNull();
    }

    @Test
    void aCancellationAndATimeoutReachTheCall() {
        CompletableFuture<FileInfo> cancelled = new CompletableFuture<>();
        CompletableFuture<FileInfo> late = new CompletableFuture<>();

        answering(cancelled).putAsync("a", CONTENT).cancel(true);
        answering(late).putAsync("a", CONTENT).completeExceptionally(new TimeoutException());

        assertThat(cancelled).isCancelled();
        assertThat(late).isCompletedExceptionally();
        assertThat(ended).map(span -> value(span, "kepler.outcome")).containsExactly("cancelled", "error");
    }

    @Test
    void aFailureArrivesAsItIsWithoutAWrapper() {
        NotFoundException failure = new NotFoundException("no bucket");

        assertThat(answering(CompletableFuture.failedFuture(failure))
                        .putAsync("a", CONTENT)
                        .handle((file, thrown) -> thrown))
                .isCompletedWithValue(failure);
    }

    @Test
    void anInterruptedWaiterStillLearnsThatItsWriteMayAppear() {
        VersionId version = new VersionId(new UUID(1, 2));
        Waiting.Write<FileInfo> write = new Waiting.Write<>(CompletableFuture.completedFuture(version));
        CompletableFuture<FileInfo> put = answering(write).putAsync("a", CONTENT);

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> Waiting.forResult(put)).isInstanceOf(IndeterminateException.class);

        assertThat(Thread.interrupted()).isTrue();
        write.complete(null);
    }

    @Test
    void aHandlerThatThrowsDoesNotFailAPutThatHasHappened() throws Exception {
        handle(context -> {}, context -> {
            throw new IllegalStateException("the exporter is broken");
        });
        Bucket bucket = KeplerObservations.of(registry).observe(node.cluster()).bucket(name);

        assertThat(bucket.put("a", CONTENT).key()).isEqualTo("a");
        assertThat(bucket.putAsync("b", CONTENT, PutOptions.defaults()).get().key())
                .isEqualTo("b");
        running.set(0); // the handler that counts comes after the one that throws
    }

    @Test
    void theAdministrationAndComparisonsWorkAsWithoutObservations() {
        KeplerCluster embedded = KeplerObservations.of(registry).observe(node.cluster());

        assertThat(ClusterAdmin.of(embedded)).isNotInstanceOf(NodeMaintenance.class);
        assertThat(NodeMaintenance.of(KeplerObservations.of(registry).observe(remote)))
                .isNotSameAs(remote);
        assertThat(embedded).isEqualTo(embedded.admin()).hasSameHashCodeAs(embedded.admin());
    }

    /** Channels and HttpAnswer ask a snapshot for more than the API shows. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSnapshotKeepsTheInterfacesThatItsReadersAskFor(boolean isRemote) throws KeplerException {
        KeplerCluster observed = KeplerObservations.of(registry).observe(plain(isRemote));
        FileSnapshot original = plain(isRemote).bucket(name).snapshot("secret.txt", GetOptions.defaults());

        FileSnapshot snapshot = observed.bucket(name).snapshot("secret.txt", GetOptions.defaults());

        assertThat(snapshot instanceof FleetingSnapshot).isEqualTo(isRemote);
        assertThat(snapshot instanceof ContentHeaders.Holder).isEqualTo(isRemote);
        assertThat(HttpAnswer.of(snapshot, "GET", header -> null).headers())
                .isEqualTo(HttpAnswer.of(original, "GET", header -> null).headers());
    }

    private static KeplerCluster plain(boolean isRemote) {
        return isRemote ? remote : node.cluster();
    }

    private Bucket answering(CompletableFuture<FileInfo> put) {
        KeplerCluster cluster = Reflection.newProxy(
                KeplerCluster.class,
                (self, method, arguments) -> Reflection.newProxy(Bucket.class, (bucket, call, values) -> put));
        return KeplerObservations.of(registry).observe(cluster).bucket(name);
    }

    private static <T> T onOtherThread(FutureTask<T> task) throws ExecutionException, InterruptedException {
        new Thread(task).start();
        return task.get();
    }

    private static String value(Observation.Context span, String key) {
        return span.getAllKeyValues().stream()
                .filter(pair -> pair.getKey().equals(key))
                .map(KeyValue::getValue)
                .collect(Collectors.joining());
    }

    private void handle(Consumer<Observation.Context> start, Consumer<Observation.Context> stop) {
        registry.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onStart(Observation.Context context) {
                start.accept(context);
            }

            @Override
            public void onStop(Observation.Context context) {
                stop.accept(context);
            }
        });
    }

    /** Kotlin and Lombok throw checked exceptions that no method declares. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUndeclaredExceptionOfAFunctionReachesTheCallerAsItIs(boolean isRemote) {
        KeplerCluster cluster = KeplerObservations.of(registry).observe(plain(isRemote));
        Exception own = new TimeoutException("of the application");
        assertThatThrownBy(() -> cluster.bucket(name).write("a", out -> sneak(own)))
                .isSameAs(own);
        assertThatThrownBy(() -> cluster.changeBucket(name, settings -> {
                    sneak(own);
                    return settings;
                }))
                .isSameAs(own);
        assertThatThrownBy(() -> cluster.bucket(name).annotate("secret.txt", Optional.empty(), notes -> {
                    sneak(own);
                    return notes;
                }))
                .isSameAs(own);
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void sneak(Throwable failure) throws E {
        throw (E) failure;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theChangesOfPathsHaveTheNamesOfTheirStepsAndADeclinedOneIsNoError(boolean isRemote) throws IOException {
        try (FileSystem files = KeplerFileSystems.of(KeplerObservations.of(registry)
                .withKeys()
                .observe(plain(isRemote))
                .bucket(name))) {
            assertThatThrownBy(() -> Files.delete(files.getPath("absent"))).isInstanceOf(NoSuchFileException.class);
            Files.delete(Files.move(files.getPath("secret.txt"), files.getPath("moved")));
        }

        assertThat(ended)
                .allMatch(span -> span.getError() == null)
                .filteredOn(span -> value(span, "kepler.operation").matches("offer|join|delete"))
                .map(span -> value(span, "kepler.operation") + " " + value(span, "kepler.key"))
                .containsSubsequence("offer absent", "join moved", "delete moved");
    }
}

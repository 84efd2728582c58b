package io.keplerfs.inner;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.micrometer.KeplerObservations;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.nio.KeplerFileSystems;
import io.micrometer.observation.ObservationRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ReflectionUtils;

/** However an application wraps a bucket, its wrapper sees each call, and only documented ones. */
@Tag("long")
@Timeout(90)
class WrappedBucketTest {
    private static final AtomicInteger CALLBACKS = new AtomicInteger();
    private static KeplerNode node;
    private static KeplerCluster remote;

    private final List<Call> calls = new CopyOnWriteArrayList<>();

    private record Call(Method method, String arguments) {}

    enum Wrapper {
        /** Implements the abstract methods, as a class of the application does. */
        BY_HAND,
        ALL_INTERFACES,
        SPRING_AOP,
        TRACED_SPRING_AOP
    }

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .callbackExecutor(task -> {
                    CALLBACKS.incrementAndGet();
                    new Thread(task).start();
                })
                .build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void stop() {
        remote.close();
        node.close();
    }

    private Bucket wrap(Wrapper kind, Bucket real) {
        InvocationHandler handler = (self, method, arguments) -> {
            note(method, arguments);
            try {
                return method.isDefault()
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : method.invoke(real, arguments);
            } catch (InvocationTargetException failed) {
                throw Objects.requireNonNull(failed.getCause());
            }
        };
        return switch (kind) {
            case BY_HAND -> Reflection.newProxy(Bucket.class, handler);
            case ALL_INTERFACES ->
                (Bucket) Proxy.newProxyInstance(
                        getClass().getClassLoader(), real.getClass().getInterfaces(), handler);
            case SPRING_AOP -> {
                ProxyFactory factory = new ProxyFactory(real);
                factory.addAdvice((MethodInterceptor) call -> {
                    note(call.getMethod(), call.getArguments());
                    return call.proceed();
                });
                yield (Bucket) factory.getProxy();
            }
            case TRACED_SPRING_AOP -> traced(wrap(Wrapper.SPRING_AOP, real));
        };
    }

    private void note(Method method, Object[] arguments) {
        calls.add(new Call(method, Arrays.toString(arguments)));
    }

    /** Mockito makes a spy in this way. It then needs an agent to see the calls, and these tests run without one. */
    private static Bucket spyOf(Bucket real) {
        Bucket spy = new SpringObjenesis().newInstance(real.getClass());
        ReflectionUtils.doWithFields(
                real.getClass(),
                field -> {
                    field.setAccessible(true);
                    field.set(spy, field.get(real));
                },
                field -> !Modifier.isStatic(field.getModifiers()));
        return spy;
    }

    private static Bucket traced(Bucket bucket) {
        KeplerCluster cluster = Reflection.newProxy(KeplerCluster.class, (self, method, arguments) -> bucket);
        return KeplerObservations.of(ObservationRegistry.create())
                .observe(cluster)
                .bucket(bucket.name());
    }

    private static boolean isDocumented(Call call) {
        return Stream.of(Bucket.class, Object.class)
                .flatMap(type -> Stream.of(type.getMethods()))
                .anyMatch(known -> known.getName().equals(call.method.getName())
                        && Arrays.equals(known.getParameterTypes(), call.method.getParameterTypes()));
    }

    @ParameterizedTest
    @EnumSource
    void aFileSystemMakesOnlyDocumentedCallsAndBypassesNoWrapper(Wrapper kind) throws Exception {
        for (KeplerCluster cluster : List.of(node.cluster(), remote)) {
            calls.clear();
            Bucket wrapped = wrap(kind, cluster.createBucket("box-" + UUID.randomUUID()));
            try (FileSystem files = KeplerFileSystems.of(wrapped);
                    WatchService watch = files.newWatchService()) {
                Path inbox = Files.createDirectory(files.getPath("/inbox"));
                inbox.register(watch, ENTRY_CREATE);
                Path order = Files.writeString(inbox.resolve("order"), "a");
                assertThat(watch.poll(30, SECONDS)).isNotNull();

                Files.writeString(order, "b", StandardOpenOption.APPEND);
                Files.setLastModifiedTime(order, FileTime.fromMillis(1000));
                Path done = Files.move(order, inbox.resolve("done"));
                assertThat(Files.readString(done)).isEqualTo("ab");
                Files.delete(done);
                assertThat(Files.exists(inbox.resolve("absent"))).isFalse();
            }

            assertThat(calls).allMatch(WrappedBucketTest::isDocumented);
            assertThat(argumentsOf("changePage"))
                    .isNotEmpty()
                    .noneMatch(cursor -> cursor.matches(".*(wait|only)\\..*"));
            assertThat(argumentsOf("delete"))
                    .anyMatch(key -> key.contains("inbox/order"))
                    .anyMatch(key -> key.contains("inbox/done"));
            assertThat(argumentsOf("listPage")).anyMatch(options -> options.contains("inbox/absent"));
        }
    }

    /** The caller may be the last free thread of that executor. */
    @Test
    void blockingCallsThroughAProxyOrASpyDoNotNeedTheCallbackExecutor() throws IOException {
        Bucket real = node.cluster().createBucket("pooled");
        Bucket proxy = wrap(Wrapper.SPRING_AOP, real);
        SoftAssertions all = new SoftAssertions();
        for (Bucket wrapped : List.of(proxy, traced(proxy), spyOf(real), traced(spyOf(real)))) {
            CALLBACKS.set(0);
            try (FileSystem files = KeplerFileSystems.of(wrapped)) {
                Path inbox = Files.createDirectory(files.getPath("/" + UUID.randomUUID()));
                Path done = Files.move(Files.writeString(inbox.resolve("order"), "a"), inbox.resolve("done"));
                assertThat(done).hasContent("a");
                Files.delete(Files.copy(done, inbox.resolve("copy")));
                all.assertThat(CALLBACKS.getAndSet(0)).as("files").isZero();

                assertThat(inbox.toUri().toString()).endsWith("/");
                assertThat(done.toUri().toString()).endsWith("done");
                assertThat(inbox.resolve("absent").toUri().toString()).endsWith("absent");
                all.assertThat(CALLBACKS.getAndSet(0)).as("URIs").isZero();

                wrapped.find(done.toString().substring(1));
                all.assertThat(CALLBACKS.get()).as("find").isZero();
            }
        }
        all.assertAll();
    }

    @Test
    void partsThroughAProxyOfTheUploadDoNotNeedTheCallbackExecutor() throws IOException {
        Bucket real = node.cluster().createBucket("parts");
        byte[] content = new byte[100];
        PendingFile file = new PendingFile((Bucket) withProxiedUploads(real), "file", PutOptions.defaults());
        CALLBACKS.set(0);

        file.putPartAhead(() -> new ByteArrayInputStream(content));
        file.complete(PutOptions.defaults());

        assertThat(CALLBACKS).hasValue(0);
        assertThat(calls).anyMatch(call -> call.method.getDeclaringClass() == PartUpload.class);
        assertThat(real.find("file").orElseThrow().sizeBytes()).isEqualTo(content.length);
    }

    private Object withProxiedUploads(Object real) {
        ProxyFactory factory = new ProxyFactory(real);
        factory.addAdvice((MethodInterceptor) call -> {
            note(call.getMethod(), call.getArguments());
            Object result = call.proceed();
            return result instanceof PartUploads || result instanceof PartUpload ? withProxiedUploads(result) : result;
        });
        return factory.getProxy();
    }

    private List<String> argumentsOf(String method) {
        return calls.stream()
                .filter(call -> call.method.getName().startsWith(method))
                .map(Call::arguments)
                .toList();
    }

    @Test
    void aWatchDoesNotNarrowTheSubscriptionThatAWrapperHandsOn() throws IOException {
        Bucket real = node.cluster().createBucket("tenants");
        real.put("acme/inbox/order", new byte[1]);
        Flow.Publisher<Change> ofTenant =
                subscriber -> real.changes(Optional.empty()).subscribe(new WithoutFolder(subscriber));
        Intercepted tenant = (name, arguments, call) -> name.equals("changes") ? ofTenant : call.run();

        List<String> seen = new CopyOnWriteArrayList<>();
        new PrefixWatch(tenant.wrap(real), "inbox/").follow(Optional.empty(), change -> {
            seen.add(change.key());
            return false;
        });

        assertThat(seen).containsExactly("inbox/order");
    }

    private record WithoutFolder(Flow.Subscriber<? super Change> next) implements Flow.Subscriber<Change> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            next.onSubscribe(subscription);
        }

        @Override
        public void onNext(Change change) {
            next.onNext(new Change(
                    change.key().replace("acme/", ""),
                    change.version(),
                    change.deleted(),
                    change.cursor(),
                    Optional.empty(),
                    false));
        }

        @Override
        public void onError(Throwable failure) {
            next.onError(failure);
        }

        @Override
        public void onComplete() {
            next.onComplete();
        }
    }

    @Test
    void theWrappersOfTheProjectPassTheInterfaceOnAndTheirImitationsDoNot() throws Exception {
        try (KeplerTestCluster test = KeplerTestCluster.start(1)) {
            Bucket embedded = node.cluster().createBucket("own");
            for (Bucket own : List.of(
                    embedded,
                    remote.bucket("own"),
                    traced(embedded),
                    test.cluster().createBucket("own"))) {
                KeyCheck unknown = new KeyCheck("no key", Optional.empty());
                assertThat(InnerBucket.of(own)
                                .orElseThrow()
                                .checkKeyAsync(unknown)
                                .get()
                                .obstacle())
                        .isPresent();
                assertThat(InnerBucket.of(wrap(Wrapper.SPRING_AOP, own))).isEmpty();
            }
            for (Bucket own : List.of(embedded, remote.bucket("own"), traced(embedded))) {
                Bucket spy = spyOf(own);
                assertThat(InnerBucket.of(spy)).isEmpty();
                assertThat(Waiting.withoutCallbackExecutor(spy)).isSameAs(spy);
            }
            assertThat(calls).isEmpty();
        }
    }
}

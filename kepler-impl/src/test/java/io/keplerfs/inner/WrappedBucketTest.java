package io.keplerfs.inner;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Waiting;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.micrometer.KeplerObservations;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.nio.KeplerFileSystems;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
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
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;

/** However an application wraps a bucket, its wrapper sees each call, and only documented ones. */
@Tag("long")
@Timeout(90)
class WrappedBucketTest {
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
            assertThat(argumentsOf("annotate")).anyMatch(key -> key.contains("inbox/order"));
            assertThat(argumentsOf("delete"))
                    .anyMatch(key -> key.contains("inbox/order"))
                    .anyMatch(key -> key.contains("inbox/done"));
            assertThat(argumentsOf("listPage")).anyMatch(options -> options.contains("inbox/absent"));
        }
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
    void theWrappersOfTheProjectPassTheInterfaceOnAndOtherProxiesDoNot() throws Exception {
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
                Bucket proxy = wrap(Wrapper.SPRING_AOP, own);
                assertThat(Waiting.withoutCallbackExecutor(proxy)).isSameAs(proxy);
                assertThatThrownBy(() -> InnerBucket.require(proxy))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("without its wrapper or proxy");
            }
            assertThat(calls).isEmpty();
        }
    }
}

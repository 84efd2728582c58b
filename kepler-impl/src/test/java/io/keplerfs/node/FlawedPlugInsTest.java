package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BuiltIns;
import io.keplerfs.spi.ForwardingMembership;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.contract.MembershipContract;
import io.keplerfs.spi.contract.StoreContract;
import io.keplerfs.spi.contract.StoreWrapperContract;
import io.keplerfs.spi.contract.TransportContract;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Gives the contract suites plug-ins with flaws that a running cluster would hide. */
class FlawedPlugInsTest {
    @TempDir
    private Path data;

    private static void run(Object suite, String test, Object... arguments) {
        runAll(suite, BeforeEach.class);
        try {
            ReflectionSupport.invokeMethod(
                    ReflectionSupport.findMethods(
                                    suite.getClass(),
                                    method -> method.getName().equals(test),
                                    HierarchyTraversalMode.TOP_DOWN)
                            .get(0),
                    suite,
                    arguments);
        } finally {
            runAll(suite, AfterEach.class);
        }
    }

    private static void runAll(Object suite, Class<? extends Annotation> phase) {
        AnnotationSupport.findAnnotatedMethods(suite.getClass(), phase, HierarchyTraversalMode.TOP_DOWN)
                .forEach(method -> ReflectionSupport.invokeMethod(method, suite));
    }

    @Test
    void aWrapperThatDropsDefaultMethods() throws Exception {
        StoreWrapperContract suite = new StoreWrapperContract() {
            @Override
            protected Store.Local localIn(Path unset) {
                return super.localIn(data);
            }

            @Override
            protected Store wrap(Store inner) {
                return (Store) Proxy.newProxyInstance(
                        Store.class.getClassLoader(),
                        new Class<?>[] {Store.class},
                        (proxy, method, arguments) -> method.isDefault()
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : method.invoke(inner, arguments));
            }
        };
        assertThatThrownBy(() -> run(suite, "maintenanceAndCloseReachTheInnerStore"))
                .hasMessageContainingAll("reached the inner store", "markFormatLevel");
    }

    @Test
    void aStoreWithTheClockOfTheMachine() {
        StoreContract suite = new StoreContract() {
            @Override
            protected Store create() throws IOException {
                return BuiltIns.store(
                        new Store.Local("a", data, true, localIn(data).threads(), System::currentTimeMillis));
            }
        };
        assertThatThrownBy(() -> run(suite, "timesComeFromTheClockOfTheNode"))
                .hasMessageContaining("Local.clusterMillis");
    }

    /** Claims to encrypt, and ignores the secret. */
    private static class PlainTransport extends ForwardingTransport {
        PlainTransport() {
            super(BuiltIns.transport());
        }

        @Override
        public int start(Transport.Local local, Handler handler) throws IOException {
            return super.start(
                    new Transport.Local(local.id(), local.bindHost(), local.port(), Keyring.of(""), local.threads()),
                    handler);
        }
    }

    private static void testSecrecy(Supplier<Transport> transports) {
        TransportContract suite = new TransportContract() {
            @Override
            protected Transport newTransport() {
                return transports.get();
            }
        };
        run(suite, "aTransportThatEncryptsShowsNothingAndTakesNoReplay", Lane.CONTROL);
    }

    @Test
    void aTransportThatSendsPlainText() {
        assertThatThrownBy(() -> testSecrecy(PlainTransport::new)).hasMessageContaining("bytes on the network");
    }

    @Test
    @Tag("long")
    void aMembershipThatHidesItsRegistry() {
        List<String> registry = new ArrayList<>();
        MembershipContract suite = new MembershipContract() {
            @Override
            protected Membership newMembership() {
                return new ForwardingMembership(BuiltIns.membership()) {
                    @Override
                    public void start(Membership.Local local, Host host) {
                        registry.add("127.0.0.1:" + local.self().address().gossipPort());
                        super.start(
                                new Membership.Local(
                                        local.self(),
                                        List.copyOf(registry),
                                        local.known(),
                                        local.keys(),
                                        local.network(),
                                        local.probeInterval(),
                                        local.probeTimeout(),
                                        local.random(),
                                        local.threads()),
                                host);
                    }

                    @Override
                    public List<Seed> seeds() {
                        await().atMost(Duration.ofMinutes(1))
                                .until(() -> super.seeds().stream()
                                                .filter(seed -> seed.node().isPresent())
                                                .count()
                                        > 1);
                        return List.of();
                    }
                };
            }
        };
        assertThatThrownBy(() -> run(suite, "nodesThatAreFoundWithoutSeedsAreAmongTheSeeds"))
                .hasMessageContaining("seeds() named no other node");
    }
}

package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.ExpiryRule;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.io.WritableResource;

/** Starts application contexts with nodes in memory. */
class AutoConfigurationTest {
    private static final String SECRET = "q7wm2xk4hd6vbn3zr5tyl2pf";

    /** A bean of the application that uses a file from its first moment to its last. */
    static final class Diary implements DisposableBean {
        private final WritableResource file;
        private boolean written;

        Diary(@Value("kepler:files/diary.txt") WritableResource file) throws IOException {
            this.file = file;
            file.getOutputStream().close();
        }

        @Override
        public void destroy() throws IOException {
            file.getOutputStream().close();
            written = true;
        }
    }

    private static Health health(ApplicationContext context, String indicator) {
        return context.getBean(indicator + "HealthIndicator", HealthIndicator.class)
                .health();
    }

    @Test
    void beansCanUseTheBucketsOfALoneNodeFromTheirFirstMomentToTheirLast() {
        List<Diary> diaries = new ArrayList<>();
        List<KeplerNode> nodes = new ArrayList<>();
        Applications.inMemory()
                .withPropertyValues("kepler.buckets=files")
                .withBean(Diary.class)
                .run(context -> {
                    diaries.add(context.getBean(Diary.class));
                    nodes.add(context.getBean(KeplerNode.class));
                    assertThat(context.getBean(KeplerTemplate.class)
                                    .resource("files", "diary.txt")
                                    .exists())
                            .isTrue();
                    await().atMost(Applications.PATIENCE)
                            .until(() -> health(context, "kepler").getStatus().equals(Status.UP));
                    assertThat(health(context, "kepler").getDetails())
                            .containsKeys("reason", "clusterId", "owners", "writableShare", "redundant");
                });
        assertThat(diaries.get(0).written).isTrue();
        assertThat(HealthReport.liveness(nodes.get(0)).status()).isEqualTo(HealthReport.DOWN);
    }

    @Test
    void expiryRulesOfThePropertiesCreateNoBucketAndAreSetOnceItExists() {
        Applications.inMemory()
                .withPropertyValues(
                        "kepler.expiry.files=exports/day=1/=2h", "kepler.expiry.old-versions[0]=exports=30d")
                .run(context -> {
                    await().atMost(Applications.PATIENCE)
                            .until(() -> health(context, "kepler").getStatus().equals(Status.UP));
                    KeplerCluster cluster = context.getBean(KeplerNode.class).cluster();
                    assertThat(cluster.buckets()).isEmpty();
                    cluster.createBucket("exports");
                    await().atMost(Applications.PATIENCE)
                            .untilAsserted(() -> assertThat(cluster.bucketInfo("exports")
                                            .settings()
                                            .expiry())
                                    .containsExactly(
                                            ExpiryRule.oldVersions("", Duration.ofDays(30)),
                                            ExpiryRule.files("day=1/", Duration.ofHours(2))));
                });
    }

    @Test
    void aRemovedPropertyEndsItsExpiryRuleAndNoOther() throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        ExpiryRule ofCode = ExpiryRule.files("code/", Duration.ofHours(1));
        ExpiryRule ofProperty = ExpiryRule.files("tmp/", Duration.ofHours(2));
        try (KeplerNode node = Applications.node("store", network)) {
            KeplerCluster cluster = node.cluster();
            cluster.createBucket("exports", BucketSettings.DEFAULTS.withExpiry(ofCode));
            var application = Applications.plain()
                    .withBean(KeplerNode.class, () -> node, bean -> bean.setDestroyMethodName(""))
                    .withPropertyValues("spring.application.name=shop");

            application
                    .withPropertyValues("kepler.expiry.files=exports/tmp/=2h")
                    .run(context -> awaitRules(cluster, ofCode, ofProperty));
            application.run(context -> awaitRules(cluster, ofCode));
            Applications.inMemory()
                    .withBean(KeplerNode.class, () -> node, bean -> bean.setDestroyMethodName(""))
                    .withPropertyValues("spring.application.name=shop", "kepler.expiry.files=exports/tmp/=2h")
                    .run(context -> await().atMost(Applications.PATIENCE)
                            .untilAsserted(
                                    () -> assertThat(health(context, "kepler").toString())
                                            .contains("UP", "kepler buckets --expire")));
            awaitRules(cluster, ofCode);
        }
    }

    @Test
    void applicationsWithoutANameAreToldApartByTheirPackages() throws IOException {
        try (KeplerNode node = Applications.node("store", InMemoryNetwork.create())) {
            KeplerCluster cluster = node.cluster();
            cluster.createBucket("exports");
            ExpiryRule ofShop = ExpiryRule.files("shop/", Duration.ofHours(2));
            ExpiryRule ofJob = ExpiryRule.files("job/", Duration.ofHours(2));

            for (String name : List.of("shop", "job")) {
                Applications.plain()
                        .withBean(KeplerNode.class, () -> node, bean -> bean.setDestroyMethodName(""))
                        .withInitializer(context ->
                                AutoConfigurationPackages.register((BeanDefinitionRegistry) context, "com." + name))
                        .withPropertyValues("kepler.expiry.files=exports/" + name + "/=2h")
                        .run(context -> await().atMost(Applications.PATIENCE)
                                .until(() -> cluster.bucketInfo("exports").settings().expiry().stream()
                                        .anyMatch(rule -> rule.prefix().startsWith(name))));
            }

            assertThat(cluster.bucketInfo("exports").settings().expiry()).containsExactlyInAnyOrder(ofShop, ofJob);
        }
    }

    private static void awaitRules(KeplerCluster cluster, ExpiryRule... rules) {
        await().atMost(Applications.PATIENCE)
                .untilAsserted(() -> assertThat(
                                cluster.bucketInfo("exports").settings().expiry())
                        .containsExactly(rules));
    }

    @Test
    void theStartDoesNotWaitForTheClusterAndTheBucketsFollow() {
        InMemoryNetwork network = InMemoryNetwork.create();
        Applications.inMemory(network)
                .withPropertyValues(
                        "kepler.label=a",
                        "kepler.seeds=127.0.0.1:4000",
                        "kepler.expected-nodes=2",
                        "kepler.buckets=files")
                .run(context -> {
                    assertThat(health(context, "kepler").getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
                    assertThat(health(context, "keplerLiveness").getStatus()).isEqualTo(Status.UP);
                    try (KeplerNode other = KeplerNode.start(context.getBean(KeplerOptions.class).toBuilder()
                            .label("b")
                            .build())) {
                        await().atMost(Applications.PATIENCE)
                                .until(() ->
                                        health(context, "kepler").getStatus().equals(Status.UP));
                        assertThat(other.cluster().buckets())
                                .extracting(BucketInfo::name)
                                .containsExactly("files");
                    }
                });
    }

    @Test
    void aLazyApplicationStartsItsNodeWithoutWebActuatorAndMicrometer() {
        Applications.inMemory()
                .withClassLoader(new FilteredClassLoader(
                        "org.springframework.http",
                        "org.springframework.web",
                        "org.springframework.boot.actuate",
                        "org.springframework.boot.health",
                        "io.micrometer"))
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    assertThat(context.getBeanFactory().containsSingleton("keplerNode"))
                            .isTrue();
                    assertThat(context).doesNotHaveBean(KeplerTemplate.class).doesNotHaveBean("keplerHealthIndicator");
                });
    }

    @Test
    void disabledThereIsNoBean() {
        Applications.plain()
                .withPropertyValues("kepler.enabled=false")
                .run(context ->
                        assertThat(context.getBeanDefinitionNames()).noneMatch(name -> name.contains("kepler")));
    }

    @Test
    void theNodeOfTheApplicationTakesThePlaceOfOurs() throws IOException {
        try (KeplerNode own = Applications.node("own", InMemoryNetwork.create())) {
            Applications.plain().withBean(KeplerNode.class, () -> own).run(context -> {
                assertThat(context).doesNotHaveBean(KeplerOptions.class).hasBean("keplerLivenessHealthIndicator");
                assertThat(context.getBean(KeplerCluster.class)).isSameAs(own.cluster());
            });
        }
    }

    @Test
    void aClientCallsWithItsKeyWhichTheActuatorDoesNotShow() throws IOException {
        KeplerOptions options = KeplerOptions.inMemory("server", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .build();
        String key = Credentials.root(SECRET).bearerToken();
        try (KeplerNode server = KeplerNode.start(options)) {
            ApplicationContextRunner client = Applications.plain()
                    .withPropertyValues(
                            "kepler.mode=client",
                            "kepler.buckets=files",
                            "kepler.urls=" + server.httpUri().orElseThrow());
            client.withPropertyValues("kepler.key=" + key).run(context -> {
                assertThat(context).doesNotHaveBean(KeplerNode.class).doesNotHaveBean("keplerLivenessHealthIndicator");
                await().atMost(Applications.PATIENCE)
                        .until(() -> health(context, "kepler").getStatus().equals(Status.UP));
                context.getBean(KeplerTemplate.class).bucket("files").put("a", new byte[3]);
                assertThat(context.getBean(SanitizingFunction.class)
                                .apply(new SanitizableData(null, "ANY_NAME", key))
                                .getValue())
                        .isEqualTo(SanitizableData.SANITIZED_VALUE);
            });
            client.withPropertyValues("kepler.cluster-secret=" + SECRET)
                    .run(context -> assertThat(
                                    context.getResource("kepler:files/a").contentLength())
                            .isEqualTo(3));
            client.withPropertyValues("kepler.key=kfs_wrong_key")
                    .run(context ->
                            assertThat(health(context, "kepler").getStatus()).isEqualTo(Status.DOWN));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            kepler.bind-host=0.0.0.0 | Set a secret (kepler.cluster-secret) or allow it (kepler.allow-insecure-network=true)
            kepler.mode=remote       | 'remote' is not one of [embedded, client]
            kepler.mode=client       | kepler.urls is empty
            kepler.urls=http://a     | Set kepler.mode to client
            kepler.buckets=My_Files  | kepler.buckets is invalid
            kepler.expiry.files=box  | has no age
            kepler.expiry.files=box/=6M | '6M' is ambiguous
            kepler.expiry.old-versions=box/=1d6M | '1d6M' is ambiguous
            kepler.enabled=maybe     | kepler.enabled is invalid
            kepler.bucket=files      | The most similar one is kepler.buckets
            """)
    void aFailedStartNamesTheProperty(String property, String expected) {
        Applications.inMemory()
                .withPropertyValues(property)
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains(expected));
    }

    @Test
    void aTakenPortAndADirectoryThatIsNoneAreNamed(@TempDir Path directory) throws IOException {
        InMemoryNetwork network = InMemoryNetwork.create();
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            Applications.plain()
                    .withBean(KeplerOptionsCustomizer.class, () -> node -> node.store(network::newStore))
                    .withPropertyValues("kepler.transfer-port=0", "kepler.gossip-port=" + taken.getLocalPort())
                    .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                            .contains("Set a free port (kepler.gossip-port)")
                            .doesNotContain("GOSSIP_PORT"));
        }
        Applications.plain()
                .withPropertyValues("kepler.data-directory=" + Files.createFile(directory.resolve("file")))
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains("Check kepler.data-directory"));
    }
}

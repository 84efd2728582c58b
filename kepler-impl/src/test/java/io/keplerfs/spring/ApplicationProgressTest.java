package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.node.Provisioning;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Starts and stops applications beside a running node, and checks when they own data. */
@Tag("long")
class ApplicationProgressTest {
    private static final ThrowingConsumer<KeplerNode> NOTHING = node -> {};

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private KeplerNode old;

    @BeforeEach
    void startOldNode() throws Exception {
        old = Applications.node("old", network);
        old.cluster().createBucket("files").put("a", new byte[140_000]);
    }

    @AfterEach
    void closeOldNode() {
        old.close();
    }

    @Test
    @Tag("gate")
    void anApplicationWhoseBeanFailsHasReadFilesButNeverOwnedAny() throws Exception {
        assertThatThrownBy(() -> start(this::readAndFail, NOTHING)).hasRootCauseMessage("broken");
        assertThat(members()).containsExactly("old");
    }

    @Test
    void anApplicationWhoseRunnerFailsOwnsNothing() throws Exception {
        assertThatThrownBy(() -> start(NOTHING, this::readAndFail)).hasRootCauseMessage("broken");
        assertThat(members()).containsExactly("old");
    }

    private void readAndFail(KeplerNode node) throws Exception {
        assertThat(node.awaitReady(Applications.PATIENCE)).isTrue();
        assertThat(node.cluster().bucket("files").get("a")).hasSize(140_000);
        await().during(Duration.ofSeconds(2)).until(() -> {
            old.admin().admitNewNodes();
            return members().size() == 1;
        });
        assertThat(HealthReport.readiness(node, new Provisioning()).status()).isEqualTo(HealthReport.OUT_OF_SERVICE);
        throw new IllegalStateException("broken");
    }

    @Test
    void aBeanThatWaitsForRedundancyLetsItsNodeJoin() throws Exception {
        try (KeplerNode third = Applications.node("third", network);
                var context = start(
                        node -> assertThat(node.awaitRedundant(3, Applications.PATIENCE))
                                .isTrue(),
                        NOTHING)) {
            assertThat(members())
                    .contains(third.label(), context.getBean(KeplerNode.class).label());
        }
    }

    @ParameterizedTest
    @CsvSource({"rollout", "health", "status", "view"})
    void aBeanThatPollsForTheJoinLetsItsNodeJoin(String call) throws Exception {
        ThrowingConsumer<KeplerNode> bean = node -> await().pollInSameThread().until(() -> switch (call) {
            case "rollout" -> node.admin().rolloutObstacle().isEmpty();
            case "health" -> node.health().ready() && members().size() == 2;
            case "status" -> node.cluster().status() != null && members().size() == 2;
            default -> node.cluster().admin().views().status().members().size() == 2;
        });
        try (var context = start(bean, NOTHING)) {
            assertThat(members()).contains(context.getBean(KeplerNode.class).label());
        }
    }

    @ParameterizedTest
    @CsvSource({"enabled=true, 1", "on-shutdown=leave, 2", "autopilot=false, 2"})
    void anApplicationIsReadyOnceItOwnsDataAndDrainsUnlessThatIsOverruled(String property, int remaining)
            throws Exception {
        try (var context =
                start(NOTHING, NOTHING, "--kepler.minimum-owners=1", "--kepler.http-port=0", "--kepler." + property)) {
            HttpRequest probe = HttpRequest.newBuilder(context.getBean(KeplerNode.class)
                            .httpUri()
                            .orElseThrow()
                            .resolve("/health/ready"))
                    .build();
            HttpClient http = HttpClient.newHttpClient();
            await().until(() ->
                    http.send(probe, HttpResponse.BodyHandlers.discarding()).statusCode() == 200);
            assertThat(members()).hasSize(2);
        }
        await().until(() -> members().size() == remaining);
    }

    private List<String> members() throws Exception {
        return old.cluster().admin().views().status().members().stream()
                .map(ViewStatus.Member::label)
                .toList();
    }

    private ConfigurableApplicationContext start(
            ThrowingConsumer<KeplerNode> bean, ThrowingConsumer<KeplerNode> runner, String... arguments) {
        SpringApplication application = new SpringApplication(KeplerAutoConfiguration.class);
        application.setWebApplicationType(WebApplicationType.NONE);
        application.setRegisterShutdownHook(false);
        application.setBannerMode(Banner.Mode.OFF);
        // One of the listeners would configure the log of all tests anew.
        application.setListeners(List.of());
        application.addInitializers((GenericApplicationContext context) -> {
            context.registerBean(
                    KeplerOptionsCustomizer.class,
                    () -> node -> Applications.joining(network)
                            .customize(node.label("new").seeds("127.0.0.1:4000")));
            context.registerBean(InitializingBean.class, () -> () -> run(bean, context));
            context.registerBean(ApplicationRunner.class, () -> ignored -> run(runner, context));
        });
        return application.run(arguments);
    }

    private static void run(ThrowingConsumer<KeplerNode> code, GenericApplicationContext context) {
        try {
            code.accept(context.getBean(KeplerNode.class));
        } catch (Throwable failure) {
            throw new IllegalStateException(failure);
        }
    }
}

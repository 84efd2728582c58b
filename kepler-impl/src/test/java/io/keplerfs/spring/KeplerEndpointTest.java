package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.text.ReleaseName;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.convert.ConversionServiceParameterValueMapper;
import org.springframework.boot.actuate.endpoint.web.EndpointMediaTypes;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpointDiscoverer;

/** Calls the endpoint directly. The project spring-start calls it over HTTP and JMX, with both versions of Spring Boot. */
class KeplerEndpointTest {
    @Endpoint(id = "kepler")
    static final class OwnEndpoint {}

    private static void assertAnswer(WebEndpointResponse<Object> answer, int status, String... parts) {
        assertThat(answer.getBody()).asString().contains(parts);
        assertThat(answer.getStatus()).isEqualTo(status);
    }

    private static void withEndpoint(Consumer<KeplerEndpoint> test) {
        Applications.inMemory().withPropertyValues("kepler.label=a").run(context -> {
            assertThat(context.getBean(KeplerNode.class).awaitReady(Applications.PATIENCE))
                    .isTrue();
            test.accept(context.getBean(KeplerEndpoint.class));
        });
    }

    @Test
    void itShowsAndChangesTheCluster() {
        withEndpoint(endpoint -> {
            assertAnswer(endpoint.status(), 200, "label=a", "epoch=1,");
            assertAnswer(endpoint.show("view"), 200, "state=active");
            assertAnswer(
                    endpoint.change("repair", "throttle", "a", null, 5_000_000_000L, null, null), 200, "=5000000000");
            assertAnswer(endpoint.change("repair", "pause", null, "scrub", null, null, null), 200, "=paused");
            assertAnswer(endpoint.show("repair"), 200, "=paused");
            assertAnswer(endpoint.change("repair", "missing", null, null, null, null, null), 200, "files=[]");
            assertAnswer(endpoint.change("upgrade", "hold", null, null, null, null, null), 200, "held=true");
            assertAnswer(endpoint.show("upgrade"), 200, "held=true", ReleaseName.read());
        });
    }

    @Test
    void aRefusalSaysWhatIsWrong() {
        withEndpoint(endpoint -> {
            assertAnswer(endpoint.change("view", "shrink-to", null, null, null, null, null), 412, "message=");
            assertAnswer(endpoint.show("ring"), 404, "view, repair or upgrade");
            assertAnswer(endpoint.change("view", "kick", "a", null, null, null, null), 400, "evict");
            assertAnswer(endpoint.change("view", "drain", null, null, null, null, null), 400, "'node'");
            assertAnswer(endpoint.change("view", "drain", "b", null, null, null, null), 404, "'b'");
            assertAnswer(endpoint.change("view", "merge", null, null, null, null, null), 400, "clusterId");
            assertAnswer(
                    endpoint.change("view", "merge", null, null, null, null, new UUID(1, 2)),
                    412,
                    "no member is in contact");
            assertAnswer(endpoint.change("view", "evict", "a", null, null, null, null), 412, "message=");
            assertAnswer(endpoint.change("view", "force", "a", null, null, false, null), 400, "acceptDataLoss");
            assertAnswer(endpoint.change("repair", "start", null, "polish", null, null, null), 400, "scrub");
            assertAnswer(endpoint.change("repair", "pause", "", "scrub", null, null, null), 404, "0 members");
        });
    }

    @Test
    @Tag("long")
    void itDrainsANodeAndShrinksTheCluster() throws Exception {
        try (KeplerTestCluster nodes = KeplerTestCluster.start(4)) {
            KeplerCluster cluster = nodes.node(0).cluster();
            KeplerNode last = nodes.node(3);

            assertAnswer(
                    new KeplerEndpoint(cluster, Map::of).change("view", "drain", last.label(), null, null, null, null),
                    200,
                    last.id().toString());

            await().atMost(Duration.ofMinutes(2))
                    .until(() -> cluster.admin().views().status().departed().contains(last.id()));

            assertAnswer(
                    new KeplerEndpoint(cluster, Map::of)
                            .change("view", "shrink-to", nodes.node(0).label(), null, null, null, null),
                    200,
                    "epoch=");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> cluster.admin().views().status().members().size() == 1);
        }
    }

    private record Caller(@Nullable String role) implements SecurityContext {
        @Override
        public @Nullable Principal getPrincipal() {
            return role == null ? null : () -> "somebody";
        }

        @Override
        public boolean isUserInRole(String wanted) {
            return wanted.equals(role);
        }
    }

    @ParameterizedTest
    @CsvSource({"OPERATOR, , false", "OPERATOR, USER, false", "'ADMIN,OPERATOR', OPERATOR, true", "'', , true"})
    void withRolesEveryOperationNeedsOneOfThem(String roles, @Nullable String role, boolean isAllowed) {
        Applications.inMemory()
                .withPropertyValues("management.endpoint.kepler.roles=" + roles)
                .run(context -> {
                    assertThat(context.getBean(KeplerNode.class).awaitReady(Applications.PATIENCE))
                            .isTrue();
                    WebEndpointDiscoverer actuator = new WebEndpointDiscoverer(
                            context.getSourceApplicationContext(),
                            new ConversionServiceParameterValueMapper(),
                            EndpointMediaTypes.DEFAULT,
                            List.of(),
                            List.of(),
                            context.getBeansOfType(OperationInvokerAdvisor.class)
                                    .values(),
                            List.of(),
                            List.of());
                    InvocationContext call = new InvocationContext(
                            new Caller(role), Map.of("topic", "upgrade", "name", "documents", "action", "hold"));

                    assertThat(actuator.getEndpoints().stream().flatMap(endpoint -> endpoint.getOperations().stream()))
                            .map(operation -> ((WebEndpointResponse<?>) operation.invoke(call)).getStatus())
                            .hasSize(4)
                            .allMatch(status -> (status != 403) == isAllowed);
                    assertThat(context.getBean(KeplerEndpoint.class)
                                    .show("upgrade")
                                    .getBody())
                            .asString()
                            .contains("held=" + isAllowed);
                });
    }

    @Test
    void anEndpointOfTheApplicationKeepsItsId() {
        Applications.inMemory()
                .withBean(OwnEndpoint.class)
                .run(context -> assertThat(context).doesNotHaveBean(KeplerEndpoint.class));
    }
}

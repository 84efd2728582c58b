package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.NotFoundException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import jakarta.persistence.EntityManager;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.RequestEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.context.request.WebRequest;

/** Each test runs in a request with Spring Boot's default {@code open-in-view}, and counts the connections that its download holds. */
@Tag("long")
class PausedDownloadTest {
    private static final JdbcConnectionPool pool =
            JdbcConnectionPool.create("jdbc:h2:mem:" + UUID.randomUUID(), "sa", "");
    private static final LocalContainerEntityManagerFactoryBean unit = new LocalContainerEntityManagerFactoryBean();
    private static KeplerNode node;
    private static Bucket files;
    private static KeplerTemplate template;

    private final OpenEntityManagerInViewInterceptor openInView = new OpenEntityManagerInViewInterceptor();
    private final WebRequest request = new ServletWebRequest(new MockHttpServletRequest());
    private EntityManager entities;

    @BeforeAll
    static void start() throws IOException {
        unit.setDataSource(pool);
        unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        unit.setManagedTypes(PersistenceManagedTypes.of());
        unit.afterPropertiesSet();
        node = Applications.node("a", InMemoryNetwork.create());
        files = node.cluster().createBucket("files");
        files.put("key", new byte[10]);
        template = new KeplerTemplate(node.cluster());
    }

    @AfterAll
    static void stop() {
        node.close();
        unit.destroy();
        pool.dispose();
    }

    @BeforeEach
    void beginRequest() {
        openInView.setEntityManagerFactory(unit.getObject());
        openInView.preHandle(request);
        entities = EntityManagerFactoryUtils.getTransactionalEntityManager(unit.getObject());
    }

    @AfterEach
    void endRequest() {
        openInView.afterCompletion(request, null);
    }

    private String findKey() {
        return (String) entities.createNativeQuery("SELECT 'key'").getSingleResult();
    }

    private static int connectionsDuringDownload(String key, String range) {
        RequestEntity<Void> get =
                RequestEntity.get(URI.create("/")).header("Range", range).build();
        try (InputStream body = template.respond(files, key, get).getBody().getInputStream()) {
            assertThat(body.read()).isZero();
            return pool.getActiveConnections();
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "bytes=1-2"})
    void aDownloadGivesTheConnectionBackAndLaterQueriesStillWork(String range) {
        String key = new TransactionTemplate(new JpaTransactionManager(unit.getObject())).execute(status -> findKey());
        assertThat(pool.getActiveConnections()).as("after the commit").isOne();

        assertThat(connectionsDuringDownload(key, range)).isZero();

        assertThat(findKey()).isEqualTo("key");
    }

    @Test
    void aTransactionKeepsItsConnection() {
        new TransactionTemplate(new JpaTransactionManager(unit.getObject()))
                .executeWithoutResult(status ->
                        assertThat(connectionsDuringDownload(findKey(), "none")).isOne());

        entities.getTransaction().begin();
        assertThat(connectionsDuringDownload(findKey(), "none")).isOne();
        entities.getTransaction().commit();
    }

    private static void downloadMissingFile() {
        RequestEntity<Void> get = RequestEntity.get(URI.create("/")).build();
        assertThatThrownBy(() -> template.respond(files, "swept/missing", get)).isInstanceOf(NotFoundException.class);
    }

    /** Runs the downloads with a sweeper that calls the listener in place of each wait for the trash. */
    private static void withSweeper(Consumer<Duration> waits, Runnable downloads) throws Exception {
        SweptPath.Listener sweeper = mock();
        when(sweeper.awaitReturn(any(), any())).then(call -> {
            waits.accept(call.getArgument(1));
            return false;
        });
        SweptPath swept = SweptPath.sweep(node.cluster(), UploadPath.parse("files/swept/"), sweeper);
        try (swept) {
            downloads.run();
        }
    }

    @Test
    void aDownloadGivesItsConnectionBackBeforeItWaitsForTheTrash() throws Exception {
        findKey();
        List<Integer> connections = new ArrayList<>();

        withSweeper(timeout -> connections.add(pool.getActiveConnections()), PausedDownloadTest::downloadMissingFile);

        assertThat(connections).containsExactly(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {TransactionDefinition.PROPAGATION_REQUIRED, TransactionDefinition.PROPAGATION_SUPPORTS})
    void oneTransactionAtATimeWaitsForTheTrash(int propagation) throws Exception {
        TransactionTemplate scope = new TransactionTemplate(new JpaTransactionManager(unit.getObject()));
        scope.setPropagationBehavior(propagation);
        Runnable download = () -> scope.executeWithoutResult(status -> downloadMissingFile());
        List<Boolean> waits = new ArrayList<>();

        withSweeper(
                timeout -> {
                    waits.add(!timeout.isZero());
                    if (waits.size() == 1) {
                        download.run();
                    }
                },
                () -> {
                    download.run();
                    download.run();
                });

        assertThat(waits).containsExactly(true, false, true);
    }

    @Test
    void anOpenResultKeepsItsConnection() {
        try (Stream<?> keys = entities.createNativeQuery("SELECT 'key' UNION ALL SELECT 'key'")
                .getResultStream()) {
            assertThat(keys.map(key -> connectionsDuringDownload((String) key, "none")))
                    .containsExactly(1, 1);
        }
    }
}

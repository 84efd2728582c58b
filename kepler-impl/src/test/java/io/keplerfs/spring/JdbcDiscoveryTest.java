package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.jdbc.JdbcSeeds;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.Opcodes;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DatabaseInitializerDetector;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;

@Tag("long")
class JdbcDiscoveryTest {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

    @TempDir
    Path home;

    private ApplicationContextRunner withoutDatabase(String directory) {
        return withoutDisks(directory).withPropertyValues("kepler.disks=lasting");
    }

    private ApplicationContextRunner withoutDisks(String directory) {
        return Applications.plain()
                .withPropertyValues(
                        "spring.application.name=shop",
                        "HOSTNAME=",
                        "kepler.discovery=jdbc",
                        "kepler.discovery-loopback=true",
                        "kepler.expected-nodes=2",
                        "kepler.gossip-port=0",
                        "kepler.transfer-port=0",
                        "kepler.data-directory=" + home.resolve(directory));
    }

    private ApplicationContextRunner application(String directory) {
        return withoutDatabase(directory)
                .withBean("orders", JdbcConnectionPool.class, () -> JdbcConnectionPool.create(url, "", ""), bean -> {
                    bean.setDestroyMethodName("dispose");
                    bean.setLazyInit(true);
                });
    }

    private static List<String> labels(Connection database) throws SQLException {
        List<String> labels = new ArrayList<>();
        try (ResultSet rows =
                database.createStatement().executeQuery("SELECT label FROM kepler_seeds WHERE cluster_name = 'shop'")) {
            while (rows.next()) {
                labels.add(rows.getString(1));
            }
        }
        return labels;
    }

    @Test
    void aSingleInstanceOnLoopbackIsReadyWhenItHasStarted() {
        application("a")
                .withPropertyValues(
                        "kepler.discovery-loopback=false",
                        "kepler.expected-nodes=0",
                        "kepler.buckets=photos",
                        "kepler.bind-host=127.0.0.1")
                .run(context -> assertThat(
                                context.getBean(KeplerNode.class).health().ready())
                        .isTrue());
    }

    /** Each instance of a deployment would be a cluster of its own. */
    @Test
    void discoveryDoesNotStartOnLoopbackOnlyByDefault() {
        application("a")
                .withPropertyValues("kepler.discovery-loopback=false", "kepler.expected-nodes=0")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("kepler.bind-host"));
    }

    @ParameterizedTest
    @CsvSource({
        "enabled=true, false",
        "disks=lasting, true",
        "autopilot=false, true",
        "owns-data=false, true",
        "discovery-loopback=false, true"
    })
    void anOwnerThatUsesDiscoveryStartsOnlyIfItKnowsItsDisks(String property, boolean starts) {
        withoutDisks("a")
                .withBean(JdbcConnectionPool.class, () -> JdbcConnectionPool.create(url, "", ""))
                .withPropertyValues("kepler." + property, "kepler.bind-host=127.0.0.1")
                .run(context -> {
                    if (starts) {
                        assertThat(context).hasNotFailed();
                    } else {
                        assertThat(context).hasFailed();
                        assertThat(Applications.analysis(context.getStartupFailure()))
                                .contains("Set kepler.disks to lasting or temporary");
                    }
                });
    }

    /** Makes Spring Boot treat the bean "migration" as it treats Flyway. */
    @Import(DatabaseInitializationDependencyConfigurer.class)
    static final class MigrationDetector implements DatabaseInitializerDetector {
        @Override
        public Set<String> detect(ConfigurableListableBeanFactory beans) {
            return Set.of("migration");
        }
    }

    static final class CreatesTable {
        CreatesTable(DataSource database) throws SQLException {
            JdbcSeeds.createTable(database);
        }
    }

    static final class WritesFile {
        WritesFile(KeplerCluster cluster) throws Exception {
            cluster.bucket("files").put("key", new byte[1]);
        }
    }

    static final class LooksTheClusterUp {
        LooksTheClusterUp(ObjectProvider<KeplerCluster> cluster, AtomicInteger runs) throws Exception {
            assertThat(runs.incrementAndGet()).as("runs of the migration").isOne();
            cluster.getObject().bucket("files").put("key", new byte[1]);
        }
    }

    /** Stands in for Flyway, which would configure itself in other tests if it were on their class path. */
    private <T> ApplicationContextRunner withBeanOf(Class<T> type, ApplicationContextRunner application) {
        return application.withBean(
                type,
                () -> type.cast(Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> method.invoke(this, arguments))));
    }

    private Class<?> defineInterface(String name, ClassLoader loader) throws Exception {
        String path = name.replace('.', '/');
        ClassWriter type = new ClassWriter(0);
        type.visit(
                Opcodes.V17,
                Opcodes.ACC_PUBLIC | Opcodes.ACC_ABSTRACT | Opcodes.ACC_INTERFACE,
                path,
                null,
                "java/lang/Object",
                null);
        Files.createDirectories(home.resolve(path).getParent());
        Files.write(home.resolve(path + ".class"), type.toByteArray());
        return loader.loadClass(name);
    }

    private void assertStartsWith(Class<?> migration, boolean createsTable, String... beanTypes) throws Exception {
        Files.writeString(
                Files.createDirectories(home.resolve("META-INF")).resolve("spring.factories"),
                DatabaseInitializerDetector.class.getName() + "=" + MigrationDetector.class.getName());
        try (var loader =
                new URLClassLoader(new URL[] {home.toUri().toURL()}, getClass().getClassLoader())) {
            ApplicationContextRunner application = application("a").withBean(AtomicInteger.class, AtomicInteger::new);
            for (String type : beanTypes) {
                application = withBeanOf(defineInterface(type, loader), application);
            }
            application
                    .withClassLoader(loader)
                    .withUserConfiguration(MigrationDetector.class)
                    .withPropertyValues(
                            "kepler.expected-nodes=1",
                            "kepler.buckets=files",
                            "kepler.discovery-create-table=" + createsTable)
                    .withBean("inbox", WritesFile.class)
                    .withBean("migration", migration)
                    .run(context -> assertThat(context).hasNotFailed());
        }
    }

    @Test
    void aBeanMayWriteAtStartupAlthoughALaterMigrationCreatesTheTable() throws Exception {
        assertStartsWith(CreatesTable.class, false);
    }

    @Test
    void aMigrationMayUseTheCluster() throws Exception {
        assertStartsWith(WritesFile.class, true);
    }

    @Test
    void aMigrationBeanThatLooksTheClusterUpRunsOnce() throws Exception {
        assertStartsWith(LooksTheClusterUp.class, true, "org.flywaydb.core.api.migration.JavaMigration");
    }

    @Test
    void aMigrationThatIsNoBeanLooksTheClusterUpBeforeTheTableExists() throws Exception {
        assertStartsWith(LooksTheClusterUp.class, true);
    }

    static final class LooksABeanUp {
        LooksABeanUp(ObjectProvider<WritesFile> inbox, AtomicInteger runs) {
            assertThat(runs.incrementAndGet()).as("runs of the migration").isOne();
            assertThat(inbox.getObject()).isNotNull();
        }
    }

    @Test
    void migrationsKeepTheirUsualOrderOnceTheTableExists() throws Exception {
        try (Connection keepsDatabase = DriverManager.getConnection(url, "", "")) {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL(url);
            JdbcSeeds.createTable(database);

            assertStartsWith(LooksABeanUp.class, false);
            assertThat(labels(keepsDatabase)).isEmpty();
        }
    }

    @Test
    void instancesStartBeforeTheTableExistsAndCloseBeforeTheirPools() throws Exception {
        try (Connection database = DriverManager.getConnection(url, "", "")) {
            application("a").run(first -> {
                KeplerNode a = first.getBean(KeplerNode.class);
                await().atMost(Applications.PATIENCE)
                        .until(() -> a.health().reason().contains("kepler.discovery-create-table"));

                application("b")
                        .withPropertyValues("kepler.discovery-create-table=true")
                        .run(second -> {
                            KeplerNode b = second.getBean(KeplerNode.class);
                            assertThat(a.awaitReady(Applications.PATIENCE) && b.awaitReady(Applications.PATIENCE))
                                    .isTrue();
                            assertThat(labels(database))
                                    .containsExactlyInAnyOrder(a.label(), b.label())
                                    .doesNotHaveDuplicates();
                        });
            });
            assertThat(labels(database)).isEmpty();
        }
    }

    @Test
    void aDirectoryKeepsItsDrawnLabelAndAChosenLabelStays() {
        List<String> labels = new ArrayList<>();
        for (var start :
                List.of(application("a"), application("a"), application("b").withPropertyValues("kepler.label=mine"))) {
            start.withPropertyValues("kepler.discovery-create-table=true")
                    .run(context -> labels.add(context.getBean(KeplerNode.class).label()));
        }

        assertThat(labels.get(0)).matches("shop-[0-9a-f]{8}");
        assertThat(labels).containsExactly(labels.get(0), labels.get(0), "mine");
    }

    @Test
    void ofSeveralDataSourcesOneMustBePrimary() {
        assertRefused(application("a").withBean("reports", JdbcDataSource.class), "orders", "reports", "@Primary");

        application("a")
                .withBean("reports", JdbcDataSource.class, JdbcDataSource::new, bean -> bean.setPrimary(true))
                .run(context -> assertThat(context.getBeanFactory().getDependentBeans("reports"))
                        .contains("keplerOptions"));
    }

    @Test
    void aStartThatCannotWorkSaysWhatToSet() {
        assertRefused(withoutDatabase("a"), "no DataSource");
        assertRefused(application("a").withPropertyValues("spring.application.name="), "kepler.discovery-name");
        assertRefused(application("a").withPropertyValues("kepler.seeds=localhost:1"), "kepler.seeds is set too");
    }

    private static void assertRefused(ApplicationContextRunner application, String... parts) {
        application.run(context ->
                assertThat(Applications.analysis(context.getStartupFailure())).contains(parts));
    }
}

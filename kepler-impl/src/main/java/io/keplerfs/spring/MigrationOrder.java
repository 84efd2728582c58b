package io.keplerfs.spring;

import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.spring.KeplerProperties.Discovery;
import io.keplerfs.work.IsolatedThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.ClassUtils;

/**
 * Runs the migrations before the node starts if its table {@code kepler_seeds} is missing. They may create that table, and Flyway refuses
 * a new schema that has a table already. Otherwise they keep their usual order.
 *
 * <p>The beans of the node depend on the product of this factory. That is no singleton, so none of them counts as being in creation while
 * the migrations run, and a migration can look them up.
 */
final class MigrationOrder implements FactoryBean<MigrationOrder.Settled> {
    static final String BEAN = "keplerMigrationOrder";

    private static final Logger log = LoggerFactory.getLogger(MigrationOrder.class);
    private static final String INITIALIZED = "keplerDatabaseInitialized";
    private static final String OPTIONS = "keplerOptions";

    /** An application may start without its database. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(3);

    /** Flyway calls the beans of these types during a migration. */
    private static final List<String> MIGRATION_BEANS =
            List.of("org.flywaydb.core.api.migration.JavaMigration", "org.flywaydb.core.api.callback.Callback");

    private final ConfigurableListableBeanFactory beans;
    private final AtomicBoolean hasBegun = new AtomicBoolean();

    record Settled() {}

    @Configuration(proxyBeanMethods = false)
    static final class Initialization {
        record Done() {}

        /** Spring Boot makes this bean only after Flyway, Liquibase and its own scripts have run. */
        @Bean(INITIALIZED)
        @Lazy
        @DependsOnDatabaseInitialization
        Done done() {
            return new Done();
        }

        @Bean(BEAN)
        @Lazy
        static MigrationOrder order(ConfigurableListableBeanFactory beans) {
            return new MigrationOrder(beans);
        }
    }

    private MigrationOrder(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public Class<?> getObjectType() {
        return Settled.class;
    }

    @Override
    public boolean isSingleton() {
        return false;
    }

    @Override
    public Settled getObject() {
        if (!hasBegun.getAndSet(true)
                && usesTable()
                && hasPendingMigrations()
                && !hasMigrationBeans()
                && !findsTable()) {
            migrate();
        }
        return new Settled();
    }

    /** An application that has its own options or its own node also orders its beans by itself. */
    private boolean usesTable() {
        return beans.containsBeanDefinition(OPTIONS)
                && dependenciesOf(OPTIONS).contains(BEAN)
                && (beans.getBean(KeplerProperties.class).getOrDefault("discovery", Discovery.class) != Discovery.NONE
                        || beans.getBeanNamesForType(JdbcSeeds.class, false, false).length > 0);
    }

    private boolean hasPendingMigrations() {
        return !dependenciesOf(INITIALIZED).stream().allMatch(beans::containsSingleton);
    }

    private List<String> dependenciesOf(String bean) {
        String[] names = beans.getBeanDefinition(bean).getDependsOn();
        return names == null ? List.of() : List.of(names);
    }

    /** Such a bean may look up another one that is waiting for the node. Its migration would then fail halfway. */
    private boolean hasMigrationBeans() {
        ClassLoader loader = beans.getBeanClassLoader();
        return MIGRATION_BEANS.stream()
                .filter(type -> ClassUtils.isPresent(type, loader))
                .anyMatch(type ->
                        beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false).length > 0);
    }

    /** False also if the database does not answer in time. Another thread asks, because this one may have a transaction. */
    private boolean findsTable() {
        DataSource database = beans.getBeanProvider(DataSource.class).getIfUnique();
        if (database == null) {
            return false;
        }
        CompletableFuture<Boolean> found = new CompletableFuture<>();
        Thread thread = new IsolatedThreads().newThread("kepler-seeds-query", () -> found.complete(hasTable(database)));
        thread.start();
        return HealthReport.within(LOOKUP_TIMEOUT, found, false);
    }

    private static boolean hasTable(DataSource database) {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            try {
                statement.execute("SELECT cluster_name FROM kepler_seeds WHERE 1 = 0");
                return true;
            } finally {
                if (!connection.getAutoCommit()) {
                    connection.rollback();
                }
            }
        } catch (SQLException | RuntimeException missing) {
            log.debug("The table kepler_seeds was not found, so the migrations run before the node starts", missing);
            return false;
        }
    }

    /** If a migration needs a bean that is waiting for the node, the node starts first. A declared dependency would fail such a start. */
    private void migrate() {
        try {
            beans.getBean(INITIALIZED);
        } catch (BeanCreationException failed) {
            if (!failed.contains(BeanCurrentlyInCreationException.class)) {
                throw failed;
            } else if (dependenciesOf(INITIALIZED).stream().noneMatch(beans::isCurrentlyInCreation)) {
                log.warn(
                        "The table kepler_seeds is missing, but the migrations could not run before the node, because they need a"
                                + " bean that waits for it. If one has failed halfway, repair it, and annotate that bean with"
                                + " @DependsOnDatabaseInitialization",
                        failed);
            }
        }
    }
}

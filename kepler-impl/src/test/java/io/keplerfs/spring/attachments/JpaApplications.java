package io.keplerfs.spring.attachments;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.spring.KeplerAutoConfiguration;
import io.keplerfs.spring.KeplerOptionsCustomizer;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/** Makes applications with Hibernate and a node in memory. */
final class JpaApplications {
    private JpaApplications() {}

    static DataSource h2() {
        return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    static ApplicationContextRunner withoutUnit() {
        InMemoryNetwork network = InMemoryNetwork.create();
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(KeplerAutoConfiguration.class))
                .withBean(
                        KeplerOptionsCustomizer.class,
                        () -> node -> node.transport(network::newTransport)
                                .membership(network::newMembership)
                                .store(network::newStore));
    }

    static ApplicationContextRunner with(DataSource database, Map<String, ?> settings, Class<?>... classes) {
        return withoutUnit()
                .withBean("database", DataSource.class, () -> database)
                .withBean(
                        "unit", LocalContainerEntityManagerFactoryBean.class, () -> unit(database, settings, classes));
    }

    static LocalContainerEntityManagerFactoryBean unit(
            DataSource database, Map<String, ?> settings, Class<?>... classes) {
        LocalContainerEntityManagerFactoryBean unit = new LocalContainerEntityManagerFactoryBean();
        unit.setDataSource(database);
        unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        unit.setManagedTypes(PersistenceManagedTypes.of(
                Stream.of(classes).map(Class::getName).toArray(String[]::new)));
        unit.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
        unit.setJpaPropertyMap(settings);
        return unit;
    }

    static void inTransaction(EntityManagerFactory unit, Consumer<EntityManager> work) {
        try (EntityManager entities = unit.createEntityManager()) {
            entities.getTransaction().begin();
            work.accept(entities);
            entities.getTransaction().commit();
        }
    }
}

package io.keplerfs.spring;

import io.keplerfs.SeedProvider;
import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.spring.KeplerProperties.Discovery;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Makes the {@link JdbcSeeds} for {@code kepler.discovery: jdbc}. It borrows no connection itself. */
record JdbcDiscovery(KeplerProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
    /** Returns nothing if discovery is off. A malformed property fails the start even then. */
    Optional<SeedProvider> seeds() {
        Optional<String> name = properties.get("discovery-name", String.class);
        boolean createsTable = properties.getOrDefault("discovery-create-table", Boolean.class);
        boolean allowsLoopback = properties.getOrDefault("discovery-loopback", Boolean.class);
        if (properties.getOrDefault("discovery", Discovery.class) == Discovery.NONE) {
            return Optional.empty();
        } else if (!properties.list("seeds").isEmpty()) {
            throw new SetupException("kepler.discovery is jdbc, but kepler.seeds is set too", "Remove one of them");
        }
        JdbcSeeds seeds =
                named(name.orElseGet(() -> environment.getProperty("spring.application.name", "")), dataSource());
        if (createsTable) {
            seeds = seeds.withTableCreation();
        }
        return Optional.of(allowsLoopback ? seeds.withLoopback() : seeds);
    }

    private JdbcSeeds named(String name, DataSource database) {
        if (!StringUtils.hasText(name)) {
            throw new SetupException(
                    "kepler.discovery is jdbc, but the cluster has no name for its rows",
                    "Set spring.application.name or kepler.discovery-name");
        }
        try {
            return JdbcSeeds.of(database, name);
        } catch (IllegalArgumentException refused) {
            throw properties.invalid("discovery-name", refused.getMessage());
        }
    }

    private DataSource dataSource() {
        try {
            NamedBeanHolder<DataSource> found = beans.resolveNamedBean(DataSource.class);
            // The node is made from its options. So Spring closes it before the pool, and it can delete its row.
            beans.registerDependentBean(found.getBeanName(), "keplerOptions");
            return found.getBeanInstance();
        } catch (NoUniqueBeanDefinitionException several) {
            throw new SetupException(
                    "kepler.discovery is jdbc, but the node cannot choose among the data sources "
                            + several.getBeanNamesFound(),
                    "Mark one as @Primary, or replace kepler.discovery with a bean of the type JdbcSeeds");
        } catch (NoSuchBeanDefinitionException none) {
            // With this cause, Spring Boot would print its own advice on a missing bean instead.
            throw new SetupException(
                    "kepler.discovery is jdbc, but the application has no DataSource",
                    "Add spring-boot-starter-jdbc and a driver, and set spring.datasource.url");
        }
    }
}

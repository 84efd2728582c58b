package io.keplerfs.spring.mapping;

import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Makes sure that all rows of a persistence unit are in one database, and finds that. */
final class HibernateUnit {
    private HibernateUnit() {}

    /** @param marks at least one */
    static MappedKeys read(EntityManagerFactory unit, Marks reader, Set<Mark> marks) {
        Mark first = marks.iterator().next();
        SessionFactoryImplementor hibernate;
        try {
            hibernate = unit.unwrap(SessionFactoryImplementor.class);
        } catch (PersistenceException other) {
            throw (UnreadableKeysException) MappedKeys.otherProvider(first).initCause(other);
        }
        if (separatesTenants(hibernate.getSessionFactoryOptions())) {
            throw new UnreadableKeysException(first, "each tenant has its own schema, database or database user");
        }
        HibernateColumns walk = new HibernateColumns(reader, marks);
        return new MappedKeys(
                databaseOf(hibernate, first),
                walk.in(hibernate.getMappingMetamodel()),
                listener -> new RemovedKeys(walk.readers(), walk.plainRoles(), listener).listenTo(hibernate));
    }

    /** Only Hibernate 7 has the two mappers. */
    private static boolean separatesTenants(SessionFactoryOptions options) {
        return options.isMultiTenancyEnabled()
                || Stream.of("getTenantSchemaMapper", "getTenantCredentialsMapper")
                        .map(name -> ClassUtils.getMethodIfAvailable(SessionFactoryOptions.class, name))
                        .filter(Objects::nonNull)
                        .anyMatch(getter -> ReflectionUtils.invokeMethod(getter, options) != null);
    }

    private static DataSource databaseOf(SessionFactoryImplementor hibernate, Mark mark) {
        ConnectionProvider connections = hibernate.getServiceRegistry().getService(ConnectionProvider.class);
        if (connections == null || !connections.isUnwrappableAs(DataSource.class)) {
            throw new UnreadableKeysException(mark, "Hibernate does not take its connections from a DataSource");
        }
        DataSource database = connections.unwrap(DataSource.class);
        try {
            if (database.isWrapperFor(AbstractRoutingDataSource.class)) {
                throw new UnreadableKeysException(mark, "the data source routes to several databases");
            }
        } catch (SQLException unknown) {
            throw (UnreadableKeysException) new UnreadableKeysException(
                            mark, "the data source does not tell whether it routes to several databases")
                    .initCause(unknown);
        }
        return database;
    }
}

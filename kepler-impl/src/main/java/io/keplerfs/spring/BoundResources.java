package io.keplerfs.spring;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Describes the connections and entity managers that Spring has bound to this thread. They can belong to several transaction managers.
 * Loading this class needs spring-tx. It reaches JPA by reflection, because KeplerFS does not depend on it.
 */
final class BoundResources {
    private static final @Nullable Class<?> CONNECTION = find("org.springframework.jdbc.datasource.ConnectionHolder");

    /** Hibernate's own transaction manager binds a subclass. */
    private static final @Nullable Class<?> ENTITIES = find("org.springframework.orm.jpa.EntityManagerHolder");

    private BoundResources() {}

    private static @Nullable Class<?> find(String name) {
        ClassLoader loader = BoundResources.class.getClassLoader();
        return ClassUtils.isPresent(name, loader) ? ClassUtils.resolveClassName(name, loader) : null;
    }

    static List<Object> all() {
        return List.copyOf(TransactionSynchronizationManager.getResourceMap().values());
    }

    static boolean isConnection(Object held) {
        return CONNECTION != null && CONNECTION.isInstance(held);
    }

    static boolean isEntityManager(Object held) {
        return ENTITIES != null && ENTITIES.isInstance(held);
    }

    /** Whether a {@code DataSourceTransactionManager} has begun a transaction on it. That stays true during {@code afterCompletion}. */
    static boolean hasJdbcTransaction(Object held) {
        return isConnection(held) && !Boolean.FALSE.equals(call(held, "isTransactionActive"));
    }

    /** Whether it has a local transaction of JPA that has not ended. */
    static boolean hasJpaTransaction(Object held) {
        return isEntityManager(held)
                && Boolean.TRUE.equals(call(held, "getEntityManager", "getTransaction", "isActive"));
    }

    /** Whether JPA has marked its transaction as rollback-only. Hibernate does that after most of its exceptions, without telling Spring. */
    static boolean isRollbackOnlyInJpa(Object held) {
        return hasJpaTransaction(held)
                && Boolean.TRUE.equals(call(held, "getEntityManager", "getTransaction", "getRollbackOnly"));
    }

    /** Whether Spring has marked its transaction as rollback-only, which the database does not know. The connection of JPA does not count. */
    static boolean isRollbackOnlyInSpring(Object held) {
        return held instanceof ResourceHolderSupport holder
                && holder.isRollbackOnly()
                && (!isConnection(held) || hasJdbcTransaction(held));
    }

    /** Whether it has a transaction of JDBC or JPA that is not read-only. */
    static boolean mayChangeRows(Object held) {
        if (hasJpaTransaction(held)) {
            return !Boolean.TRUE.equals(call(held, "getEntityManager", "isDefaultReadOnly"));
        }
        try {
            return hasJdbcTransaction(held)
                    && !((ConnectionHolder) held).getConnection().isReadOnly();
        } catch (SQLException broken) {
            return true;
        }
    }

    /** Returns the connection of Hibernate's transaction if Spring has not bound it, as when it does not know the data source. */
    static @Nullable Object hiddenConnection(Object held) {
        if (CONNECTION == null || !hasJpaTransaction(held)) {
            return null;
        }
        Object connection = call(
                held,
                "getEntityManager",
                "getDelegate",
                "getJdbcCoordinator",
                "getLogicalConnection",
                "getPhysicalConnection");
        boolean isBound = connection != null
                && all().stream()
                        .anyMatch(other -> isConnection(other) && connection.equals(call(other, "getConnection")));
        return isBound ? null : connection;
    }

    /** Calls each method on the result of the one before. Returns null if one is missing or refuses, as JTA does with getTransaction. */
    private static @Nullable Object call(Object first, String... methods) {
        Object target = first;
        for (String name : methods) {
            Method method = target == null ? null : ReflectionUtils.findMethod(target.getClass(), name);
            if (method == null) {
                return null;
            }
            try {
                ReflectionUtils.makeAccessible(method);
                target = ReflectionUtils.invokeMethod(method, target);
            } catch (RuntimeException refused) {
                return null;
            }
        }
        return target;
    }
}

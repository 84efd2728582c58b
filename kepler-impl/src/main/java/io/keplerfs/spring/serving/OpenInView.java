package io.keplerfs.spring.serving;

import java.util.stream.Stream;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Keeps slow downloads from taking all connections of the database. By default, Spring Boot keeps an entity manager open until the
 * response is sent ({@code spring.jpa.open-in-view}), and Hibernate holds the connection of its first query for as long.
 */
public final class OpenInView {
    private static final boolean HAS_HIBERNATE = Stream.of(
                    "org.springframework.orm.jpa.EntityManagerHolder",
                    "org.hibernate.engine.spi.SharedSessionContractImplementor")
            .allMatch(name -> ClassUtils.isPresent(name, OpenInView.class.getClassLoader()));

    private OpenInView() {}

    /** Gives the idle connections of this thread's request back. Its entity managers stay open, and borrow another one if they need it. */
    public static void releaseConnections() {
        if (HAS_HIBERNATE) {
            Sessions.releaseConnections();
        }
    }

    /** Loading this class needs Hibernate and spring-orm. */
    private static final class Sessions {
        static void releaseConnections() {
            if (TransactionSynchronizationManager.isSynchronizationActive()) {
                return; // A scope of @Transactional may have lent the connection to plain JDBC.
            }
            for (Object resource :
                    TransactionSynchronizationManager.getResourceMap().values()) {
                if (resource instanceof EntityManagerHolder holder
                        && holder.getEntityManager().isOpen()
                        && holder.getEntityManager().getDelegate() instanceof SharedSessionContractImplementor session
                        && !session.isTransactionInProgress()) {
                    releaseIfIdle(session.getJdbcCoordinator().getLogicalConnection());
                }
            }
        }

        /** A stream of results that is still open needs its connection. */
        private static void releaseIfIdle(LogicalConnectionImplementor connection) {
            if (connection.isPhysicallyConnected()
                    && !connection.getResourceRegistry().hasRegisteredResources()) {
                var unused = connection.manualDisconnect();
            }
        }
    }
}

package io.keplerfs.spring.mapping;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistrationException;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCollectionRecreateEvent;
import org.hibernate.event.spi.PostCollectionRecreateEventListener;
import org.hibernate.event.spi.PostCollectionUpdateEvent;
import org.hibernate.event.spi.PostCollectionUpdateEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.event.spi.PostUpdateEvent;
import org.hibernate.event.spi.PostUpdateEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the keys that Hibernate writes to the columns of attachments, on the thread of their transaction. It listens to writes, because
 * Hibernate sees neither the keys of a bulk delete nor those of a cascade in the database. Thread-safe.
 *
 * @param readers by the class of the entity
 * @param listener gets a bucket and a key
 */
record WrittenKeys(Map<Class<?>, List<KeyReader>> readers, BiConsumer<String, String> listener)
        implements PostInsertEventListener,
                PostUpdateEventListener,
                PostCollectionRecreateEventListener,
                PostCollectionUpdateEventListener {
    private static final Logger log = LoggerFactory.getLogger(WrittenKeys.class);

    void listenTo(SessionFactoryImplementor hibernate) {
        EventListenerRegistry events = hibernate.getEventEngine().getListenerRegistry();
        try {
            events.getEventListenerGroup(EventType.POST_INSERT).appendListener(this);
            events.getEventListenerGroup(EventType.POST_UPDATE).appendListener(this);
            events.getEventListenerGroup(EventType.POST_COLLECTION_RECREATE).appendListener(this);
            events.getEventListenerGroup(EventType.POST_COLLECTION_UPDATE).appendListener(this);
        } catch (EventListenerRegistrationException taken) {
            log.warn("another context has used this persistence unit, so files of brief rows may stay as unclaimed");
        }
    }

    @Override
    public void onPostInsert(PostInsertEvent event) {
        report(event.getEntity(), reader -> !reader.isInCollection());
    }

    @Override
    public void onPostUpdate(PostUpdateEvent event) {
        int[] changed = event.getDirtyProperties();
        String[] names = event.getPersister().getPropertyNames();
        report(
                event.getEntity(),
                reader -> !reader.isInCollection()
                        && (changed == null || Arrays.stream(changed).anyMatch(at -> names[at].equals(reader.root()))));
    }

    @Override
    public void onPostRecreateCollection(PostCollectionRecreateEvent event) {
        report(event.getAffectedOwnerOrNull(), KeyReader::isInCollection);
    }

    @Override
    public void onPostUpdateCollection(PostCollectionUpdateEvent event) {
        report(event.getAffectedOwnerOrNull(), KeyReader::isInCollection);
    }

    @Override
    public boolean requiresPostCommitHandling(EntityPersister persister) {
        return false;
    }

    /** A getter of the application may throw. That must not fail the write, because the next reading still finds the key. */
    private void report(@Nullable Object entity, Predicate<KeyReader> isWritten) {
        if (entity == null) {
            return;
        }
        for (KeyReader reader : readers.getOrDefault(entity.getClass(), List.of())) {
            try {
                if (isWritten.test(reader)) {
                    reader.values().apply(entity).forEach(key -> listener.accept(reader.bucket(), (String) key));
                }
            } catch (RuntimeException | LinkageError unreadable) {
                log.debug("cannot read the keys of {}.{}", entity.getClass().getName(), reader.root(), unreadable);
            }
        }
    }
}

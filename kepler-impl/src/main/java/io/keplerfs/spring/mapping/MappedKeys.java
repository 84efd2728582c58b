package io.keplerfs.spring.mapping;

import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.metamodel.ManagedType;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.util.ClassUtils;

/**
 * Where one persistence unit keeps keys of files. Loading this class needs the API of JPA, and no Hibernate.
 *
 * @param removals takes a listener, which gets the bucket and the key whenever the unit removes a key from one of the columns
 */
public record MappedKeys(DataSource database, List<KeyColumn> columns, Consumer<BiConsumer<String, String>> removals) {
    /**
     * Returns nothing if no class of the unit has a mark. It borrows no connection.
     *
     * @throws UnreadableKeysException if the columns would not have all keys
     */
    public static Optional<MappedKeys> of(EntityManagerFactory unit, Marks reader) {
        Set<Mark> marks = reader.reachableFrom(unit.getMetamodel().getManagedTypes().stream()
                .<Class<?>>map(ManagedType::getJavaType)
                .filter(Objects::nonNull)
                .toList());
        if (marks.isEmpty()) {
            return Optional.empty();
        } else if (!ClassUtils.isPresent("org.hibernate.SessionFactory", MappedKeys.class.getClassLoader())) {
            throw otherProvider(marks.iterator().next());
        }
        return Optional.of(HibernateUnit.read(unit, reader, marks));
    }

    static UnreadableKeysException otherProvider(Mark mark) {
        return new UnreadableKeysException(mark, "the JPA provider is not Hibernate");
    }
}

package io.keplerfs.spring.mapping;

import io.keplerfs.inner.UploadPath;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** The folders and the queries of the attachments in all persistence units of an application. */
public record Attachments(List<MappedKeys> units) {
    /** A query for keys, and its database. */
    public record Query(DataSource database, String sql) {}

    /**
     * @param user the bean that runs the queries, and must therefore end before the databases do
     * @throws UnreadableKeysException if the queries would miss keys
     */
    public static Attachments find(ConfigurableListableBeanFactory beans, Marks reader, String user) {
        boolean hasJpa =
                ClassUtils.isPresent("jakarta.persistence.EntityManagerFactory", Attachments.class.getClassLoader());
        return new Attachments(hasJpa ? WithJpa.units(beans, reader, user) : List.of());
    }

    private static final class WithJpa {
        static List<MappedKeys> units(ConfigurableListableBeanFactory beans, Marks reader, String user) {
            List<MappedKeys> units = new ArrayList<>();
            Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, EntityManagerFactory.class))
                    .sorted()
                    .forEach(name -> MappedKeys.of(beans.getBean(name, EntityManagerFactory.class), reader)
                            .ifPresent(unit -> {
                                units.add(unit);
                                beans.registerDependentBean(name, user);
                            }));
            return units;
        }
    }

    public List<UploadPath> folders() {
        return units.stream()
                .flatMap(unit -> unit.columns().stream())
                .map(column -> column.mark().folder())
                .distinct()
                .sorted(Comparator.comparing(UploadPath::toString))
                .toList();
    }

    /**
     * Returns a query for each unit. It reads the attachments of the whole bucket, because a key may pass from one attribute to another, as
     * from a draft to a post. Its file then stays in the folder of the first.
     */
    public List<Query> queriesOf(String bucket) {
        List<Query> queries = new ArrayList<>();
        for (MappedKeys unit : units) {
            List<KeyColumn> columns = unit.columns().stream()
                    .filter(column -> column.mark().folder().bucket().equals(bucket))
                    .toList();
            if (!columns.isEmpty()) {
                queries.add(new Query(unit.database(), KeyColumn.query(columns)));
            }
        }
        return queries;
    }
}

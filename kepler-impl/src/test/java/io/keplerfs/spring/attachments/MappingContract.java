package io.keplerfs.spring.attachments;

import static io.keplerfs.spring.attachments.JpaApplications.inTransaction;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.KeplerTemplate;
import jakarta.persistence.EntityManagerFactory;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Checks all {@link Mappings} on a database that has an empty schema {@code archive}. */
final class MappingContract {
    private static final class Tenants implements CurrentTenantIdentifierResolver<String> {
        final AtomicReference<String> present = new AtomicReference<>("a");

        @Override
        public String resolveCurrentTenantIdentifier() {
            return present.get();
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    private final Tenants tenants = new Tenants();
    private final DataSource database;

    MappingContract(DataSource database) {
        this.database = database;
    }

    /** @param changes statements that run once the tables exist */
    void check(String... changes) {
        Map<String, Object> settings = Map.of(
                "hibernate.tenant_identifier_resolver",
                tenants,
                "hibernate.physical_naming_strategy",
                "org.hibernate.boot.model.naming.CamelCaseToUnderscoresNamingStrategy");
        JpaApplications.with(database, settings, Mappings.class.getDeclaredClasses())
                .withPropertyValues("kepler.uploads.docs.path=" + Mappings.FOLDER, "kepler.uploads.docs.after=1s")
                .run(context -> {
                    List.of(changes).forEach(new JdbcTemplate(database)::execute);
                    onlyTheFileOfADeletedRowGoes(context);
                    eachKindOfMappingGivesItsKeys(context);
                });
    }

    private void onlyTheFileOfADeletedRowGoes(ApplicationContext context) throws Exception {
        EntityManagerFactory unit = context.getBean(EntityManagerFactory.class);
        KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
        UploadSweeper sweeper = context.getBean(UploadSweeper.class);
        Bucket files = kepler.bucket("files");
        List<Mappings.Hidden> rows = List.of(
                new Mappings.SoftDeleted(),
                new Mappings.Restricted(),
                new Mappings.Filtered(),
                new Mappings.OfTenant());
        Mappings.KeyAsId deleted = new Mappings.KeyAsId();
        deleted.fileKey = store(kepler);
        rows.forEach(row -> row.fileKey = store(kepler));
        inTransaction(unit, entities -> {
            rows.forEach(entities::persist);
            entities.persist(deleted);
        });
        assertThat(sweeper.sweep().problem()).isEmpty();

        inTransaction(
                unit,
                entities -> List.of(rows.get(0), rows.get(1), deleted)
                        .forEach(row -> entities.remove(entities.merge(row))));
        tenants.present.set("b");
        inTransaction(
                unit,
                entities -> rows.forEach(row -> assertThat(
                                entities.createQuery("FROM " + row.getClass().getSimpleName(), row.getClass())
                                        .getResultList())
                        .as("what Hibernate shows of %s", row.getClass())
                        .isEmpty()));

        await().atMost(Duration.ofMinutes(1)).until(() -> sweeper.confirm().trashFiles() > 0);
        assertThat(files.list(""))
                .extracting(FileInfo::key)
                .containsExactlyInAnyOrderElementsOf(
                        rows.stream().map(row -> row.fileKey).toList());
    }

    private static String store(KeplerTemplate kepler) {
        return kepler.storeStream(kepler.bucket("files"), "docs/", null, null, InputStream.nullInputStream())
                .key();
    }

    /** These keys have no files, so the report lists each one that the query returns. */
    private void eachKindOfMappingGivesItsKeys(ApplicationContext context) throws Exception {
        List<Object> rows = List.of(
                new Mappings.Pet(),
                new Mappings.Quoted(),
                new Mappings.Property(),
                new Mappings.KeyAsId(),
                new Mappings.KeyInId(),
                new Mappings.SingleRoot(),
                new Mappings.SingleLeaf(),
                new Mappings.JoinedLeaf(),
                new Mappings.UnionMiddle(),
                new Mappings.UnionLeaf(),
                new Mappings.PartlyAudited());
        inTransaction(context.getBean(EntityManagerFactory.class), entities -> rows.forEach(entities::persist));

        SweepReport report = context.getBean(UploadSweeper.class).dryRun();

        assertThat(report.problem()).isEmpty();
        assertThat(report.missingKeys().stream().collect(groupingBy(key -> key.split("/", -1)[1], counting())))
                .containsExactlyInAnyOrderEntriesOf(Map.ofEntries(
                        Map.entry("plain", 1L),
                        Map.entry("superclass", 7L),
                        Map.entry("secondary-table", 1L),
                        Map.entry("collection", 4L),
                        Map.entry("map-key", 1L),
                        Map.entry("map-value", 1L),
                        Map.entry("embedded", 6L),
                        Map.entry("collection-in-embeddable", 1L),
                        Map.entry("record", 1L),
                        Map.entry("embeddable-subclass", 1L),
                        Map.entry("getter", 1L),
                        Map.entry("id", 1L),
                        Map.entry("embedded-id", 1L),
                        Map.entry("single-table", 1L),
                        Map.entry("joined", 1L),
                        Map.entry("table-per-class", 2L),
                        Map.entry("not-audited", 1L)));
    }
}

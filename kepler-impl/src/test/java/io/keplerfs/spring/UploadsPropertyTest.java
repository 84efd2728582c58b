package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spring.sweeps.SweepMeters;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.http.RequestEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts applications with {@code kepler.uploads} on H2. The rules of the sweep itself are tested in virtual time. */
class UploadsPropertyTest {
    private static final String DOCUMENTS = "kepler.uploads.documents.";
    private static final String OF_ANOTHER_CLUSTER = "documents/5f0c9d2e-7a41-8b36-9c58-1d2e00000000.txt";
    private static final KeplerCluster NO_CLUSTER =
            Reflection.newProxy(KeplerCluster.class, (proxy, method, arguments) -> null);

    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate sql = new JdbcTemplate(database);
    private final TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(database));

    @BeforeEach
    void createTable() {
        sql.execute("CREATE TABLE document (file_key VARCHAR(255))");
    }

    private ApplicationContextRunner application() {
        return Applications.inMemory()
                .withBean(DataSource.class, () -> database)
                .withPropertyValues(
                        "kepler.buckets=files",
                        DOCUMENTS + "path=files/documents/",
                        DOCUMENTS + "keys=SELECT file_key FROM document");
    }

    private static String store(KeplerTemplate kepler, String folder) {
        return kepler.storeStream(kepler.bucket("files"), folder, "a.txt", null, new ByteArrayInputStream(new byte[3]))
                .key();
    }

    private static Health health(ApplicationContext context) {
        return context.getBean("keplerHealthIndicator", HealthIndicator.class).health();
    }

    @Test
    void noCommitErasesAFileBelowThePath() {
        application().run(context -> {
            Bucket files = context.getBean(KeplerTemplate.class).bucket("files");
            for (KeplerTemplate kepler : List.of(
                    context.getBean(KeplerTemplate.class),
                    new KeplerTemplate(context.getBean(KeplerNode.class).cluster()))) {
                String swept = store(kepler, "documents/");

                transaction.executeWithoutResult(status -> kepler.deleteAfterCommit(files, swept));
                kepler.deleteAfterCommit(files, swept);

                assertThat(files.exists(swept)).isTrue();
                assertThatThrownBy(() -> kepler.deleteAfterCommit(files, "other/a"))
                        .hasMessageContaining("kepler.uploads");
                assertThat(files.delete(swept)).isTrue();
            }
        });
    }

    @Test
    @Tag("long")
    void afterARollbackTheQueryDecidesAboutItsFiles() {
        TransactionTemplate inner = new TransactionTemplate(transaction.getTransactionManager());
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        application().withPropertyValues(DOCUMENTS + "after=1s").run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            List<String> committed = new ArrayList<>();

            transaction.executeWithoutResult(status -> {
                committed.add(store(kepler, "documents/"));
                inner.executeWithoutResult(own -> sql.update("INSERT INTO document VALUES (?)", committed.get(0)));
                store(kepler, "documents/");
                status.setRollbackOnly();
            });

            await().untilAsserted(
                            () -> assertThat(kepler.bucket("files").stream("").map(file -> file.key()))
                                    .isEqualTo(committed));
        });
    }

    /** JPA ends in this way if Bean Validation refuses an entity in the flush of the commit. */
    @Test
    @Tag("long")
    void afterAFailedCommitTheQueryDecidesAboutItsFiles() {
        DataSourceTransactionManager failing = new DataSourceTransactionManager(database) {
            @Override
            protected void doCommit(DefaultTransactionStatus status) {
                super.doCommit(status);
                throw new TransactionSystemException("the outcome is unknown");
            }
        };
        application().withPropertyValues(DOCUMENTS + "after=1s").run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            List<String> committed = new ArrayList<>();

            assertThatThrownBy(() -> new TransactionTemplate(failing).executeWithoutResult(status -> {
                        committed.add(store(kepler, "documents/"));
                        sql.update("INSERT INTO document VALUES (?)", committed.get(0));
                        store(kepler, "documents/");
                    }))
                    .isInstanceOf(TransactionSystemException.class);

            await().untilAsserted(
                            () -> assertThat(kepler.bucket("files").stream("").map(file -> file.key()))
                                    .isEqualTo(committed));
        });
    }

    @Test
    void aClientDeniesNoFileOfARowInAnEmptyCluster() throws Exception {
        sql.update("INSERT INTO document VALUES ('documents/a')");
        try (KeplerNode server = KeplerNode.start(KeplerOptions.inMemory("server", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            server.cluster().createBucket("files");
            Applications.plain()
                    .withBean(DataSource.class, () -> database)
                    .withBean(ObservationRegistry.class, ObservationRegistry::create)
                    .withPropertyValues(
                            "kepler.mode=client",
                            "kepler.urls=" + server.httpUri().orElseThrow(),
                            DOCUMENTS + "path=files/documents/",
                            DOCUMENTS + "keys=SELECT file_key FROM document")
                    .run(context -> {
                        Bucket files = context.getBean(KeplerTemplate.class).bucket("files");
                        List<ThrowingCallable> reads = List.of(
                                () -> files.get("documents/a"),
                                () -> files.exists("documents/a"),
                                () -> files.snapshot("documents/a", GetOptions.defaults()));
                        reads.forEach(read -> assertThatThrownBy(read)
                                .isInstanceOf(UnavailableException.class)
                                .hasMessageContaining("accept-loss"));
                        assertThat(files.exists("other/a")).isFalse();

                        files.put("documents/a", new byte[1]);

                        assertThat(files.exists("documents/a")).isTrue();
                        // A write repeats the check at once. Otherwise it rests for twenty times its duration.
                        await().ignoreExceptions()
                                .untilAsserted(() -> store(context.getBean(KeplerTemplate.class), "documents/"));
                        assertThat(files.exists("documents/b")).isFalse();
                    });
        }
    }

    @Test
    void anEmptyClusterNeitherDeniesNorHidesTheFilesOfRowsUntilTheyArrive() {
        sql.update("INSERT INTO document VALUES ('documents/a')");
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            Bucket files = kepler.bucket("files");
            List<ThrowingCallable> calls = List.of(
                    () -> files.get("documents/a"),
                    () -> files.exists("documents/a"),
                    () -> store(kepler, "documents/"),
                    () -> kepler.deleteAfterCommit(files, "documents/a"),
                    () -> kepler.erase(files, "documents/a"));
            calls.forEach(call -> assertThat(Throwables.getStackTraceAsString(catchThrowable(call)))
                    .contains("volume", "kepler.discovery", "kepler.uploads.documents.accept-loss"));
            assertThatThrownBy(calls.get(0)).isInstanceOf(UnavailableException.class);
            assertThat(files.exists("other/a")).isFalse();
            KeplerCluster ofRestore =
                    ((EmbeddedCluster) context.getBean(KeplerNode.class).cluster()).forGateway();
            assertThat(ofRestore.bucket("files").exists("documents/a")).isFalse();
            await().until(() ->
                    String.valueOf(health(context).getDetails().get("reason")).contains("accept-loss"));
            assertThat(health(context).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);

            files.put("documents/a", new byte[1]);

            await().until(() -> health(context).getStatus().equals(Status.UP));
            assertThat(files.exists("documents/b")).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterThatHasStartedWithoutRowsNoticesThoseOfAnotherCluster(boolean isMiss) {
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            await().until(() -> health(context).getStatus().equals(Status.UP));
            sql.update("INSERT INTO document VALUES ('documents/a')");

            ThrowingCallable call =
                    isMiss ? () -> kepler.bucket("files").get("documents/a") : () -> store(kepler, "documents/");

            assertThatThrownBy(call).hasStackTraceContaining("accept-loss");
            assertThat(health(context).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
            assertThat(context.getBean(Provisioning.class).knownLoss()).isPresent();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterThatGotAFileBeforeTheFirstRowNoticesThoseOfAnotherCluster(boolean isMiss) {
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            await().until(() -> health(context).getStatus().equals(Status.UP));
            String own = store(kepler, "documents/");
            store(kepler, "documents/");
            sql.update("INSERT INTO document VALUES (?), (?)", own, OF_ANOTHER_CLUSTER);

            ThrowingCallable call =
                    isMiss ? () -> kepler.bucket("files").get(OF_ANOTHER_CLUSTER) : () -> store(kepler, "documents/");

            await().untilAsserted(() -> assertThatThrownBy(call).hasStackTraceContaining("kepler.discovery"));
            assertThat(health(context).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
        });
    }

    /** The query would see the rows of one tenant, and an erasure would take the files of the others. */
    @Test
    void aDataSourceThatRoutesIsRefused() {
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return "a";
            }
        };
        routing.setTargetDataSources(Map.of("a", database));
        routing.afterPropertiesSet();

        Applications.inMemory()
                .withBean(DataSource.class, () -> new LazyConnectionDataSourceProxy(routing))
                .withPropertyValues(
                        DOCUMENTS + "path=files/documents/", DOCUMENTS + "keys=SELECT file_key FROM document")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("routes to several databases"));
    }

    @Test
    void aPlaceholderDoesNotHideThatTheFilesOfAnotherClusterAreMissing() {
        sql.update("INSERT INTO document VALUES (?)", OF_ANOTHER_CLUSTER);
        application().run(context -> {
            Bucket files = context.getBean(KeplerTemplate.class).bucket("files");
            await().until(() -> context.getBean(Provisioning.class).knownLoss().isPresent());
            files.put("documents/placeholder", new byte[1]);
            assertThatThrownBy(() -> store(context.getBean(KeplerTemplate.class), "documents/"))
                    .hasStackTraceContaining("accept-loss");

            files.put(OF_ANOTHER_CLUSTER, new byte[1]);

            await().until(() -> health(context).getStatus().equals(Status.UP));
        });
    }

    @Test
    void aRowWhoseFileTheApplicationHasDeletedIsNoLoss() {
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            await().until(() -> health(context).getStatus().equals(Status.UP));
            String deleted = store(kepler, "documents/");
            kepler.bucket("files").delete(deleted);
            sql.update("INSERT INTO document VALUES (?)", deleted);

            store(kepler, "documents/");

            assertThat(kepler.bucket("files").exists(deleted)).isFalse();
            assertThat(health(context).getStatus()).isEqualTo(Status.UP);
        });
    }

    @Test
    void aWriteSeesAtOnceThatTheRowsWithoutFilesAreGone() {
        sql.update("INSERT INTO document VALUES ('documents/a')");
        application().run(context -> {
            await().until(() -> context.getBean(Provisioning.class).knownLoss().isPresent());
            sql.update("DELETE FROM document");

            assertThat(store(context.getBean(KeplerTemplate.class), "documents/"))
                    .startsWith("documents/");
        });
    }

    @Test
    void firstRowsWhoseFilesTheApplicationHasYetToWriteAreNoLoss() {
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            await().until(() -> health(context).getStatus().equals(Status.UP));
            String expected = "documents/" + UUID.randomUUID();
            sql.update("INSERT INTO document VALUES (?), (?)", store(kepler, "documents/"), expected);

            assertThat(kepler.bucket("files").exists(expected)).isFalse();
            assertThat(health(context).getStatus()).isEqualTo(Status.UP);
        });
    }

    @Test
    void repeatedMissesReadTheKeysOnce() {
        sql.execute("CREATE SEQUENCE readings");
        String next = "SELECT NEXT VALUE FOR readings";
        application()
                .withPropertyValues(DOCUMENTS + "keys=SELECT CAST(NEXT VALUE FOR readings AS VARCHAR)")
                .run(context -> {
                    Bucket files = context.getBean(KeplerTemplate.class).bucket("files");
                    await().until(() -> health(context).getStatus().equals(Status.UP));
                    await().until(() -> context.getBean(UploadSweeper.class)
                            .lastSweep()
                            .filter(first -> first.problem().isEmpty())
                            .isPresent());
                    long before = sql.queryForObject(next, Long.class);

                    for (int miss = 0; miss < 20; miss++) {
                        assertThat(files.exists("documents/" + miss)).isFalse();
                    }

                    assertThat(sql.queryForObject(next, Long.class) - before - 1)
                            .isEqualTo(1);
                });
    }

    @Test
    void aSignedUploadThatNeverArrivesIsNoLoss() {
        application().withPropertyValues("kepler.http-port=0").run(context -> {
            await().until(() -> health(context).getStatus().equals(Status.UP));
            context.getBean(UploadSweeper.class).sweep();
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            sql.update("INSERT INTO document VALUES ('documents/a')");

            kepler.signUpload("files", "documents/a", 10, Duration.ofMinutes(1));

            assertThat(lacksAllFiles(context, "documents/")).isFalse();
            assertThat(kepler.bucket("files").exists("documents/a")).isFalse();
        });
    }

    @Test
    void aPathWithoutRowsBelongsWhereTheFilesOfAnotherPathAre() {
        application()
                .withPropertyValues(
                        "kepler.uploads.videos.path=files/videos/",
                        "kepler.uploads.videos.keys=SELECT file_key FROM document")
                .run(context -> {
                    KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
                    await().until(() -> health(context).getStatus().equals(Status.UP));
                    store(kepler, "documents/");
                    assertThat(kepler.bucket("files").exists("videos/a")).isFalse();

                    sql.update("INSERT INTO document VALUES ('videos/a')");

                    assertThat(lacksAllFiles(context, "videos/")).isFalse();
                });
    }

    /** Asks what the next start would ask. */
    private static boolean lacksAllFiles(ApplicationContext context, String folder) throws Exception {
        return SweptPath.find(context.getBean(KeplerCluster.class), "files", folder)
                .orElseThrow()
                .lacksAllFiles();
    }

    @Test
    void onePropertyAcceptsTheLossOfAllFiles() {
        sql.update("INSERT INTO document VALUES (?)", OF_ANOTHER_CLUSTER);
        application().withPropertyValues(DOCUMENTS + "accept-loss=true").run(context -> {
            await().until(() -> health(context).getStatus().equals(Status.UP));
            assertThat(context.getBean(KeplerTemplate.class).bucket("files").exists(OF_ANOTHER_CLUSTER))
                    .isFalse();

            SweptPath.Listener ofNextStart = SweptPath.find(context.getBean(KeplerCluster.class), "files", "documents/")
                    .orElseThrow();
            await().until(() -> !ofNextStart.lacksAllFiles());
            await().until(() -> ofNextStart.compareFirstRows() == SweptPath.FirstRows.HAVE_THEIR_FILES);
        });
    }

    @Test
    @Tag("long")
    void anErasureNeedsTheCommitOfItsTransactionAndOfItsSavepoint() {
        TransactionTemplate nested = new TransactionTemplate(transaction.getTransactionManager());
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        application().withPropertyValues(DOCUMENTS + "after=1s").run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            Bucket files = kepler.bucket("files");
            String named = store(kepler, "documents/3/");
            sql.update("INSERT INTO document VALUES (?)", named);
            List<String> ofOtherTable = List.of(
                    store(kepler, "documents/1/"), store(kepler, "documents/2/"), store(kepler, "documents/3/"));

            transaction.executeWithoutResult(status -> {
                kepler.erase(files, "documents/1/");
                status.setRollbackOnly();
            });
            transaction.executeWithoutResult(status -> {
                kepler.erase(files, "documents/3/");
                nested.executeWithoutResult(savepoint -> {
                    kepler.erase(files, "documents/2/");
                    savepoint.setRollbackOnly();
                });
            });

            UploadSweeper sweeper = context.getBean(UploadSweeper.class);
            await().until(() -> sweeper.sweep().sparedKeys().equals(List.of(named)));
            assertThat(files.exists(named)).isTrue();
            sql.update("UPDATE document SET file_key = 'documents/elsewhere'");
            kepler.erase(files, "documents/3/");
            await().until(() -> sweeper.sweep().openErasures() == 0);
            assertThat(files.stream("").map(file -> file.key()))
                    .containsExactly(ofOtherTable.get(0), ofOtherTable.get(1));
            assertThat(kepler.bucket("kepler-trash.files").list("documents/")).isEmpty();
            assertThatThrownBy(() -> kepler.erase(files, "other/1/")).hasMessageContaining("kepler.uploads");
        });
    }

    @Test
    @Tag("long")
    void aDownloadBringsTheFileOfAReturnedRowBack() {
        // A sweeper with a short age moves the file, so that no regular sweep of the application can bring it back.
        application().run(context -> {
            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
            Bucket files = kepler.bucket("files");
            await().until(() -> context.getBean(UploadSweeper.class)
                    .lastSweep()
                    .filter(first -> first.problem().isEmpty())
                    .isPresent());
            String key = store(kepler, "documents/");
            try (UploadSweeper eager = UploadSweeper.of(
                            context.getBean(KeplerCluster.class), "files/documents/", Stream::empty)
                    .withAfter(Duration.ofSeconds(1))) {
                await().until(() -> eager.confirm().trashed() == 1);
            }
            sql.update("INSERT INTO document VALUES (?)", key);
            RequestEntity<Void> request = RequestEntity.get(URI.create("/")).build();

            assertThatThrownBy(() -> kepler.respond(files, "documents/never", request))
                    .isInstanceOf(NotFoundException.class);
            assertThat(kepler.respond(files, key, request).getHeaders().getContentType())
                    .hasToString("text/plain");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"trust-keys", "trustKeys"})
    @Tag("long")
    void filesOfShortLivedRowsGoWithoutConfirmationIfTheKeysAreTrusted(String field) {
        application()
                .withPropertyValues(DOCUMENTS + "after=1s", DOCUMENTS + "keep=1s", DOCUMENTS + field + "=true")
                .run(context -> {
                    KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
                    String key = store(kepler, "documents/");

                    await().until(() -> !kepler.bucket("files").exists(key));
                    await().until(() -> !kepler.bucket("kepler-trash.files").exists(key));
                });
    }

    @Test
    @Tag("long")
    void healthMetricsAndTheActuatorShowADoubtedSweepAndOneCallConfirmsIt() {
        application().withPropertyValues(DOCUMENTS + "after=1s").run(context -> {
            KeplerEndpoint endpoint = context.getBean(KeplerEndpoint.class);
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            context.getBean(SweepMeters.class).bindTo(meters);
            String key = store(context.getBean(KeplerTemplate.class), "documents/");

            await().untilAsserted(() -> assertThat(health(context).getDetails().get("uploads"))
                    .asString()
                    .contains("no key in use", "access=unrestricted", "trust-keys"));
            assertThat(health(context).getStatus()).isEqualTo(Status.UP);
            assertThat(meters.get("kepler.sweep.problem")
                            .tag("path", "files/documents/")
                            .gauge()
                            .value())
                    .isEqualTo(1);
            assertThat(meters.get("kepler.sweep.unclaimed").gauge().value()).isEqualTo(1);
            assertThat(endpoint.show("uploads").getBody())
                    .asString()
                    .contains("unclaimed=1")
                    .doesNotContain(key);
            assertThat(endpoint.change("uploads", "dry-run", null, null, null, null, null)
                            .getBody())
                    .asString()
                    .contains("unclaimedKeys=[" + key);
            assertThat(endpoint.sweep("uploads", "photos", "confirm").getStatus())
                    .isEqualTo(404);
            assertThat(endpoint.sweep("uploads", "documents", "erase").getStatus())
                    .isEqualTo(400);

            assertThat(endpoint.sweep("uploads", "documents", "confirm").getBody())
                    .asString()
                    .contains("trashed=1", "trashBytes=3");
            sql.update("INSERT INTO document VALUES ('documents/lost')");
            await().until(() -> meters.get("kepler.sweep.missing").gauge().value() == 1);
        });
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource(
            delimiter = '|',
            value = {
                "documents.path=|documents.path is not set",
                "documents.keys=|documents.keys is not set",
                "documents.path=files/documents|End it with a slash",
                "documents.path=files/documents/*|takes no wildcard",
                "documents.path=/files/documents/|names no bucket",
                "documents.path=kepler-trash.files/|keeps its own files",
                "documents.keys=DELETE FROM document|is no query",
                "documents.keys=SELECT file_kye FROM document|FILE_KYE",
                "documents.keys=SELECT file_key FORM document|rejects the query",
                "documents.keys=SELECT file_key FROM document; SELECT 'documents/logo'|UNION ALL",
                "documents.keys=SELECT file_key FROM document for  update|locks rows",
                "documents.keys=SELECT file_key FROM document LIMIT 1000|limits its rows with LIMIT",
                "documents.keys[0]=SELECT 1|UNION ALL",
                "documents.after=0s|documents.after is invalid",
                "documents.keep=1M|documents.keep is invalid",
                "documents.keep=30|documents.keep is invalid",
                "documents.kept=30d|documents.kept is no property",
                "path=files/|kepler.uploads.NAME.FIELD",
                "more.path=files/documents/2026/|overlap"
            })
    void aWrongSettingEndsTheStartAndSaysWhy(String setting, String message) {
        application()
                .withPropertyValues("kepler.uploads." + setting)
                .withPropertyValues(
                        setting.startsWith("more") ? new String[] {"kepler.uploads.more.keys=SELECT 1"} : new String[0])
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains(message));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT file_key FROM document; -- all; really",
                "SELECT file_key FROM document WHERE name <> 'a; for update' /* ; FOR SHARE */",
                "SELECT \"a;b\", `c;d`, waits_for_update FROM document;"
            })
    void quotesAndCommentsDoNotCountAsStatementsOrLocks(String query) {
        assertThatCode(() -> UploadSweeper.of(NO_CLUSTER, "files", database, query))
                .doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT file_key FROM document limit 5",
                "SELECT file_key FROM (SELECT * FROM document FETCH  FIRST 5 ROWS ONLY)",
                "SELECT file_key FROM document OFFSET 0 ROWS FETCH NEXT 5 ROWS ONLY",
                "SELECT file_key FROM document OFFSET 5",
                "SELECT TOP 5 file_key FROM document",
                "SELECT TOP(5) file_key FROM document",
                "SELECT file_key FROM document WHERE ROWNUM < 5"
            })
    void aQueryThatLimitsItsRowsIsRefusedUnlessItsKeysAreTrusted(String query) throws Exception {
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create());
                UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "files", database, query);
                UploadSweeper trusted = sweeper.withTrustKeys(true)) {
            node.cluster().createBucket("files");

            assertThatThrownBy(sweeper::start).hasMessageContainingAll("limits its rows", "trust-keys");
            assertThatThrownBy(sweeper::sweep).hasMessageContaining("limits its rows");
            assertThat(trusted.start().sweep().problem()).isEmpty();
        }
    }

    @Test
    void namesQuotesAndCommentsDoNotCountAsLimits() throws Exception {
        String query = "SELECT top, d.limit, credit_limit, \"limit\" FROM later d WHERE a <> 'top 5' /* LIMIT 5 */";
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create());
                UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "files", database, query)) {
            node.cluster().createBucket("files");

            assertThat(sweeper.sweep().problem()).get().asString().contains("could not be read");
        }
    }

    @Test
    @Tag("long")
    void anotherRevisionOfAFunctionBeginsAnEmptyLedger() throws Exception {
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create())) {
            node.cluster().createBucket("files").put("invoice", new byte[1]);
            UploadSweeper.of(node.cluster(), "files", () -> Stream.of("invoice"))
                    .withRevision("2")
                    .sweep();
            UploadSweeper former =
                    UploadSweeper.of(node.cluster(), "files", Stream::empty).withAfter(Duration.ofSeconds(1));

            await().until(() -> former.withRevision("2").dryRun().unused() == 1);
            assertThat(former.withRevision("1").dryRun().unclaimedKeys()).containsExactly("invoice");
        }
    }

    private static Map<String, UploadSettings> entries(String variables, String... properties) {
        MockEnvironment environment = Applications.environment(properties);
        Map<String, Object> values =
                new HashMap<>(Splitter.on(' ').withKeyValueSeparator('=').split(variables));
        environment.getPropertySources().addFirst(new SystemEnvironmentPropertySource("systemEnvironment", values));
        return UploadSettings.all(new KeplerProperties(environment));
    }

    /** Kubernetes sets the first ones for a service with the name kepler-uploads. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "KEPLER_UPLOADS_SERVICE_HOST=10.0.0.1 KEPLER_UPLOADS_PORT_80_TCP_PORT=80",
                "KEPLER_UPLOADS_BUCKET=files KEPLER_UPLOADS_PATH=${unset}",
                "KEPLER_UPLOADS=true"
            })
    void foreignVariablesAreNoSetting(String variables) {
        assertThat(entries(variables)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"KEPLER_UPLOADS_PETPHOTOS_KEEP=90d", "KEPLER_UPLOADS_PET_PHOTOS_KEEP=90d"})
    void aVariableOverridesAnEntryWithAHyphen(String variable) {
        Map<String, UploadSettings> entries =
                entries(variable, "kepler.uploads.pet-photos.path=files", "kepler.uploads.pet-photos.keys=SELECT 1");

        assertThat(entries).containsOnlyKeys("pet-photos");
        assertThat(entries.get("pet-photos").keep()).contains(Duration.ofDays(90));
    }

    @Test
    void variablesAloneMakeAnEntryAndItsMistakesAreRefused() {
        String entry = "KEPLER_UPLOADS_PETS_PATH=files KEPLER_UPLOADS_PETS_KEYS=SELECT(1)";

        assertThat(entries(entry)).containsOnlyKeys("pets");
        assertThatThrownBy(() -> entries(entry + " KEPLER_UPLOADS_PETS_KEPT=90d"))
                .hasMessageContaining("pets.kept");
        assertThatThrownBy(() -> entries(entry.replace("PETS", "PET_PHOTOS"))).hasMessageContaining("pet.photos");
        assertThatThrownBy(() -> entries(entry, "kepler.uploads=files/")).hasMessageContaining("NAME.FIELD");
        assertThat(entries(entry, "kepler.uploads=")).isEqualTo(entries(entry));
    }

    @Test
    @Tag("long")
    void theSettingNeedsADataSource() {
        Applications.inMemory()
                .withPropertyValues(DOCUMENTS + "path=files", DOCUMENTS + "keys=SELECT 1")
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains("has no DataSource"));
    }

    @Test
    @Tag("long")
    void aTestSliceCanTurnAnEntryOff() {
        Applications.inMemory()
                .withPropertyValues(DOCUMENTS + "path=", DOCUMENTS + "keys=", DOCUMENTS + "keep=7d")
                .run(context -> assertThat(context).doesNotHaveBean(UploadSweeper.class));
    }

    @Test
    @Tag("long")
    void aTableMayBeCreatedAfterTheStart() {
        sql.execute("DROP TABLE document");
        application().run(context -> {
            UploadSweeper sweeper = context.getBean("documentsUploadSweeper", UploadSweeper.class);
            await().until(() ->
                    sweeper.lastSweep().flatMap(SweepReport::problem).orElse("").contains("DOCUMENT"));

            createTable();
            assertThat(sweeper.sweep().problem()).isEmpty();
        });
    }

    @Test
    @Tag("long")
    void withoutTheSettingNothingRunsEvenBesideAnApplicationThatHasIt() {
        application()
                .run(swept -> Applications.inMemory()
                        .withPropertyValues("kepler.buckets=files")
                        .run(context -> {
                            KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
                            String key = store(kepler, "documents/");

                            assertThatThrownBy(() -> kepler.deleteAfterCommit(kepler.bucket("files"), key))
                                    .hasMessageContaining("kepler.uploads");
                            assertThat(context).doesNotHaveBean(UploadSweeper.class);
                            assertThat(health(context).getDetails()).doesNotContainKey("uploads");
                            assertThat(context.getBean(KeplerCluster.class).buckets())
                                    .hasSize(1);
                        }));
        assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().equals("kepler-sweep"));
    }

    @Test
    void aSweeperOfPlainJavaCoversItsPathUntilItIsClosed() throws Exception {
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create())) {
            Bucket files = node.cluster().createBucket("files");
            KeplerTemplate kepler = new KeplerTemplate(node.cluster());
            String key = store(kepler, "documents/");
            UploadSweeper whole = UploadSweeper.of(node.cluster(), "files", () -> Stream.of(key));

            try (UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "files/documents/", () -> Stream.of(key))
                    .start()) {
                kepler.deleteAfterCommit(files, key);
                assertThat(sweeper.sweep().files()).isEqualTo(1);
                assertThatThrownBy(whole::start).hasMessageContaining("overlap");
                assertThatThrownBy(sweeper::start).hasMessageContaining("started already");
            }

            assertThatThrownBy(() -> kepler.deleteAfterCommit(files, key)).hasMessageContaining("kepler.uploads");
            assertThat(files.exists(key)).isTrue();
        }
    }
}

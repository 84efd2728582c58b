package io.keplerfs.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.spring.KeplerAutoConfiguration;
import io.keplerfs.values.Target;
import jakarta.persistence.EntityManager;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/**
 * What the text around a sample takes for granted: a node with some files, a database, local files and an S3 server. Each sample
 * runs in a subclass, on a node of its own, and reaches only loopback and its own folder.
 */
public abstract class Stage {
    protected static final Duration PATIENCE = Duration.ofMinutes(1);
    protected static final SecretKey KEY =
            new SecretKeySpec("0123456789abcdef".repeat(2).getBytes(UTF_8), "AES");
    private static final String SECRET = "correct horse battery staple";
    private static final int LONGEST_SHOWN = 200;

    protected final byte[] content = "content".getBytes(UTF_8);
    protected final byte[] first = "first".getBytes(UTF_8);
    protected final byte[] second = "the second".getBytes(UTF_8);
    protected final InputStream stream = new ByteArrayInputStream("a stream".getBytes(UTF_8));
    protected final String label = "app-1";
    protected final String secret = SECRET;
    protected final String passphrase = "a passphrase of several long words";
    protected final String hash = "a-hash";
    protected final Job job = new Job();
    protected final ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor();
    protected final DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
    protected final S3Access s3;
    protected final Target offsite;
    protected final Path directory;
    protected final Path root;
    protected final String urls;
    protected final KeplerCluster cluster;
    protected final Bucket reports;
    protected final Bucket invoices;
    protected KeplerNode node;
    protected Bucket bucket;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    /** It stands for {@code System.out} and {@code System.err}. */
    protected final PrintStream printed = new PrintStream(output, true, UTF_8);

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final List<String> seeds = new ArrayList<>();
    private final Path home;

    /** The work of an application. */
    public final class Job {
        public byte[] run() {
            printed.println("the job runs");
            return content;
        }

        public void stop() {
            printed.println("the job stops");
        }
    }

    /** Ends a sample that would loop for ever. */
    protected static final class Finished extends RuntimeException {
        private static final long serialVersionUID = 1;

        public Finished() {}
    }

    /** @param s3 a server that has an empty, versioned bucket with the name of the folder {@code home} */
    protected Stage(Path home, S3Access s3) throws Exception {
        this.home = home;
        this.s3 = s3;
        opened.push(renewals::shutdownNow);
        opened.push(database.getConnection()); // H2 drops the database with its last connection
        directory = home.resolve("data");
        String copy = home.getFileName().toString();
        offsite = Target.s3("offsite", s3.endpoint().toString(), s3.keyId(), s3.secret())
                .withBucket(copy);
        Files.move(Files.createTempFile(home, "private", ""), home.resolve("targets.json"));
        Files.writeString(home.resolve("targets.json"), """
                {"offsite": {"kind": "s3", "url": "%s", "bucket": "%s", "accessKeyId": "%s", "secretAccessKey": "%s"}}
                """.formatted(s3.endpoint(), copy, s3.keyId(), s3.secret()));
        Files.writeString(home.resolve("q3.pdf"), "a local report");
        Files.writeString(home.resolve("disk.img"), "an image");

        node = KeplerNode.start(KeplerOptions.inMemory("stage", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .encryptionKeys(() -> Map.of("default", List.of(KEY)))
                .targets(List.of(
                        offsite, Target.webhook("thumbnails", s3.endpoint().toString(), SECRET)))
                .buckets(List.of("reports", "invoices", "files", "photos"))
                .build());
        opened.push(node);
        assertThat(node.awaitReady(PATIENCE)).isTrue();
        cluster = node.cluster();
        urls = node.httpUri().orElseThrow().toString();
        invoices = cluster.bucket("invoices");
        reports = cluster.bucket("reports");
        bucket = reports;
        for (String key : List.of("notes.txt", "guests.txt", "2026/q3.pdf", "2026/q3.txt", "a.pdf", "c.pdf")) {
            reports.put(key, ("old " + key).getBytes(UTF_8));
        }
        java.nio.file.FileSystem files = KeplerFileSystems.of(reports);
        opened.push(files);
        root = files.getPath("/");
    }

    protected abstract void sample() throws Exception;

    /** An application with Hibernate, which creates the table of this entity. */
    protected final ApplicationContextRunner withEntity(Class<?> entity) {
        LocalContainerEntityManagerFactoryBean unit = new LocalContainerEntityManagerFactoryBean();
        unit.setDataSource(database);
        unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        unit.setManagedTypes(PersistenceManagedTypes.of(entity.getName()));
        unit.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
        return application()
                .withBean("unit", LocalContainerEntityManagerFactoryBean.class, () -> unit)
                .withBean(JpaTransactionManager.class, () -> new JpaTransactionManager(unit.getObject()))
                .withBean(
                        "entities",
                        EntityManager.class,
                        () -> SharedEntityManagerCreator.createSharedEntityManager(unit.getObject()),
                        definition -> definition.setDependsOn("unit"));
    }

    /** Runs the sample. Returns what it has printed and shown, and what it has changed in the cluster. */
    final String play() throws Exception {
        try {
            Set<String> before = state();
            try {
                sample();
            } catch (Finished expected) {
                printed.println("stopped");
            }
            Set<String> after = state();
            List<String> lines = new ArrayList<>(
                    output.toString(UTF_8).lines().map(Stage::shortened).toList());
            before.stream().filter(line -> !after.contains(line)).forEach(line -> lines.add("- " + line));
            after.stream().filter(line -> !before.contains(line)).forEach(line -> lines.add("+ " + line));
            return String.join("\n", lines).replaceAll("[0-9a-f]{8}[0-9a-f-]{24,28}", "ID");
        } finally {
            while (!opened.isEmpty()) {
                opened.pop().close();
            }
        }
    }

    /** Leaves out what the product stores for itself. */
    private Set<String> state() throws IOException {
        Set<String> lines = new TreeSet<>();
        for (BucketInfo info : cluster.buckets()) {
            if (info.name().startsWith("kepler-")) {
                continue;
            }
            lines.add(
                    "bucket " + info.name() + ", versioning " + info.settings().versioning());
            Bucket listed = cluster.bucket(info.name());
            for (FileInfo file : listed.list("")) {
                boolean isText = !file.key().matches(".*\\.(zip|lock)");
                if (!file.key().startsWith(".kepler") && !file.key().endsWith("/")) {
                    lines.add(text(file) + (isText ? " " + text(listed.get(file.key())) : ""));
                }
            }
        }
        cluster.admin()
                .mirrors()
                .list()
                .forEach(one -> lines.add(one.kind() + " " + one.bucket() + " " + one.target()));
        return lines;
    }

    /** Adds a value to the result, if it is of a kind that is the same in each run. Closes it at the end. */
    protected final void show(String name, Object value) {
        if (value instanceof AutoCloseable closeable) {
            closing(closeable);
        }
        String text = text(value);
        if (!text.isEmpty()) {
            printed.println(name + " = " + text);
        }
    }

    private static String text(Object value) {
        if (value instanceof byte[] bytes) {
            return '"' + shortened(new String(bytes, UTF_8).replace("\n", "\\n")) + '"';
        } else if (value instanceof FileInfo file) {
            return file.bucket() + "/" + file.key() + " " + file.contentType()
                    + (file.metadata().isEmpty() ? "" : " " + new TreeMap<>(file.metadata()))
                    + (file.notes().hold().equals(Hold.NONE) ? "" : " held");
        } else if (value instanceof Optional<?> optional) {
            return optional.map(present -> "present " + text(present))
                    .orElse("empty")
                    .strip();
        } else if (value instanceof Collection<?> all) {
            return all.stream().map(Stage::text).toList().toString();
        } else if (value instanceof String string) {
            return string.replaceAll("^kfs_.*", "a token");
        }
        boolean isPlain = value instanceof Number
                || value instanceof Boolean
                || value instanceof Enum
                || value instanceof org.springframework.http.MediaType;
        return isPlain ? value.toString() : "";
    }

    private static String shortened(String text) {
        return text.length() <= LONGEST_SHOWN
                ? text
                : text.length() + " characters with the hash " + Arrays.hashCode(text.getBytes(UTF_8));
    }

    /** For output that differs between runs, such as progress. */
    protected final void forgetOutput() {
        output.reset();
    }

    protected final <T extends AutoCloseable> T closing(T resource) {
        opened.push(resource);
        return resource;
    }

    protected final void await(Callable<Boolean> condition) {
        Awaitility.await().atMost(PATIENCE).pollInSameThread().until(condition);
    }

    /** It stands for {@code Path.of}. */
    protected final Path local(String path) throws IOException {
        Path file = home.resolve(path.replaceFirst("^/", ""));
        Files.createDirectories(file.getParent());
        return file;
    }

    /** It stands for {@code System.getenv}. */
    protected final String variable(String name) throws IOException {
        return switch (name) {
            case "CLUSTER_SECRET" -> SECRET;
            case "MINIO_KEY" -> s3.keyId();
            case "MINIO_SECRET" -> s3.secret();
            case "FILES_KEY" ->
                cluster.admin()
                        .accessKeys()
                        .create(AccessKeyOptions.named("files").withRights(Rights.NONE.with(Right.READ, "*")))
                        .credentials()
                        .bearerToken();
            default -> throw new IllegalArgumentException("Stage has no variable " + name);
        };
    }

    /** It stands for {@code KeplerNode.start}, and moves the node to free ports of loopback. */
    protected final KeplerNode start(KeplerOptions options) throws IOException {
        KeplerOptions.Builder moved = options.toBuilder()
                .bindHost("127.0.0.1")
                .advertiseHost("127.0.0.1")
                .gossipPort(0)
                .transferPort(0)
                .httpPort(KeplerOptions.NO_HTTP)
                .seeds(seeds)
                .dataDirectory(Files.createTempDirectory(home, "node"));
        return closing(KeplerNode.start(moved.build()));
    }

    /** Starts the node that takes the place of a sample's seeds. */
    protected final void startSeed() throws Exception {
        KeplerNode seed =
                start(KeplerOptions.lan().label("seed").clusterSecret(SECRET).build());
        assertThat(seed.awaitReady(PATIENCE)).isTrue();
        seeds.add("127.0.0.1:" + seed.address().gossipPort());
    }

    protected final KeplerTestCluster nodes(int count) throws Exception {
        return closing(KeplerTestCluster.start(count));
    }

    protected final String hashOfWhatWasRead() {
        return hash;
    }

    protected final void sql(String statement) throws SQLException {
        try (Connection connection = database.getConnection()) {
            connection.createStatement().execute(statement);
        }
    }

    /** Makes a table with a row that has no file, and returns its sweeper. */
    protected final UploadSweeper documents() throws Exception {
        sql("CREATE TABLE document (file_key VARCHAR(1024)); INSERT INTO document VALUES ('documents/lost')");
        return closing(UploadSweeper.of(cluster, "files/documents/", database, "SELECT file_key FROM document"));
    }

    /** Leaves a file that only the target {@code offsite} has. */
    protected final void loseAfterBackup(String name, String key) throws Exception {
        cluster.bucket(name).put(key, content);
        Mirrors mirrors = cluster.admin().mirrors();
        mirrors.add(name, "offsite", MirrorOptions.defaults());
        // A mirror has no lag until it has caught up for the first time.
        await(() -> mirrors.list().get(0).lag().isPresent());
        mirrors.remove(name, "offsite");
        cluster.bucket(name).delete(key);
    }

    protected final ApplicationContextRunner bareApplication() {
        return new ApplicationContextRunner()
                .withClassLoader(getClass().getClassLoader())
                .withPropertyValues(
                        "kepler.data-directory=" + directory, "kepler.gossip-port=0", "kepler.transfer-port=0");
    }

    protected final ApplicationContextRunner application() {
        return bareApplication().withConfiguration(AutoConfigurations.of(KeplerAutoConfiguration.class));
    }

    protected final void junit(Class<?> tests) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(tests))
                                .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
                                .build(),
                        listener);
        assertThat(listener.getSummary().getFailures())
                .extracting(failure -> Objects.toString(failure.getException()))
                .isEmpty();
        assertThat(listener.getSummary().getTestsSucceededCount()).isPositive();
    }
}

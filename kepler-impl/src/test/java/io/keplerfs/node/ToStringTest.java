package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.HttpAnswer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PublicTypes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Salvage;
import io.keplerfs.folder.FileQuery;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.NameFilter;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.jdbc.KeplerOutbox;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.nio.KeplerUrlHandlerProvider;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spring.KeplerTemplate;
import io.keplerfs.values.Target;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.regex.Pattern;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications log what they get. So each object of the API has a text of one short line, without internals and secrets. */
@Tag("long")
class ToStringTest {
    private static final String SECRET = "correct-horse-battery-staple";
    private static final int MAX_LENGTH = 500;
    private static final Pattern INTERNALS = Pattern.compile(
            "io\\.keplerfs\\.(?!\\w+Exception)|Lambda|@\\p{XDigit}{5,8}\\b|Embedded|Remote|s3\\.[a-z]|\\n");

    /** The application implements these itself. */
    private static final Set<String> CALLBACKS = Set.of(
            "CallListener",
            "ContentWriter",
            "KeplerEvent",
            "KeplerListener",
            "MemberEvent",
            "Pause",
            "ProgressListener",
            "SeedProvider");

    private static final List<Object> SAMPLES = new ArrayList<>();
    private static final Deque<AutoCloseable> OPEN = new ArrayDeque<>();
    private static final List<String> SECRETS =
            new ArrayList<>(List.of(SECRET, Credentials.root(SECRET).bearerToken()));
    private static KeplerOptions options;

    @BeforeAll
    static void collect(@TempDir Path home) throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        KeplerOptions.Builder builder = KeplerOptions.inMemory("a", network)
                .httpPort(0)
                .clusterSecret(SECRET)
                .encryptionKeyFile(Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E="));
        options = builder.build();
        KeplerNode node = open(KeplerNode.start(options));
        String url = node.httpUri().orElseThrow().toString();
        KeplerCluster remote = open(KeplerCluster.connect(url, Credentials.root(SECRET)));
        add(
                network,
                builder,
                node,
                NodeAdmin.of(node).keys(),
                NodeMaintenance.of(remote).keys());
        addCalls(node.cluster(), node.cluster().createBucket("plain"));
        add(node.cluster().createBucket("encrypted", BucketSettings.DEFAULTS.withEncryption()));
        addCalls(node.cluster(), node.cluster().bucket("encrypted"));
        add(remote.createBucket("remote", BucketSettings.DEFAULTS.withNote("token", SECRET)));
        addCalls(remote, remote.bucket("remote"));
        addBuiltOnBuckets(node.cluster(), url, home);
        addValues(url, home);
        KeplerNode.startLocal("b", home.resolve("b")).close();
        add(open(Salvage.open(List.of(home.resolve("b")))), open(KeplerTestCluster.start(1)));
    }

    private static void addCalls(KeplerCluster cluster, Bucket bucket) throws Exception {
        ListOptions all = ListOptions.prefix("");
        PutOptions noted = PutOptions.defaults().withNotes(Notes.NONE.with("token", SECRET));
        for (int i = 0; i < 5; i++) {
            add(bucket.put("small-" + i, new byte[10], noted));
        }
        add(bucket.put("large", new byte[140_000]), bucket.deleteBatch(List.of(Deletion.of("small-4"))));
        for (String key : List.of("small-0", "large")) {
            FileSnapshot file = bucket.snapshot(key, GetOptions.defaults());
            add(file, open(file.stream()), open(bucket.open(key)), HttpAnswer.of(file, "GET", name -> null));
        }
        add(bucket, bucket.list(""), bucket.listPage(all), bucket.changes(Optional.empty()));
        add(
                bucket.changePage(Optional.empty()),
                bucket.dryRunExpiry(ExpiryRule.files("", Duration.ofDays(1)), Instant.now()));
        add(bucket.versions(), bucket.versions().list(""), bucket.versions().listPage(all, Optional.empty()));
        add(bucket.conflicts(), bucket.conflicts().list(""), bucket.conflicts().listPage(all));
        add(
                bucket.beginParts("parts", noted),
                bucket.partUploads(),
                bucket.partUploads().listPage(all));
        add(cluster, cluster.status(), cluster.bucketPage(all), open(cluster.onEvent(event -> {})));
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        add(admin, admin.accessKeys(), admin.dataKeys(), admin.mirrors(), admin.quotas());
        add(
                admin.views(),
                admin.views().status(),
                admin.repair(),
                admin.repair().status());
        add(
                admin.upgrade(),
                admin.upgrade().status(),
                admin.chunk(admin.chunks(bucket.name(), "large", 0, 1).get(0)));
        var created = admin.accessKeys().create(AccessKeyOptions.named("app"));
        SECRETS.add(created.secret());
        add(created, created.credentials());
    }

    @SuppressWarnings("StreamResourceLeak") // closed after the last test
    private static void addBuiltOnBuckets(KeplerCluster cluster, String url, Path home) throws Exception {
        Bucket bucket = cluster.bucket("plain");
        Folder folder = Folder.of(bucket);
        add(
                folder,
                PastFolder.of(cluster, "plain", "", Instant.now()),
                folder.usage(),
                folder.download(home.resolve("out")));
        add(
                new PrefixWatch(bucket, ""),
                new KeplerTemplate(cluster),
                new KeplerTemplate(cluster).resource("plain", "large"));
        LeaseOptions holder = LeaseOptions.of("me", Duration.ofMinutes(1));
        Lease lease = open(Lease.acquire(bucket, "lock", holder));
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        OPEN.push(timer::shutdownNow);
        add(holder, lease, open(lease.keepRenewing(timer, lost -> {})));
        bucket.write("written", PutOptions.defaults(), out -> add(out));
        FileSystem files = open(KeplerFileSystems.of(bucket));
        Path path = files.getPath("large");
        add(
                files,
                files.provider(),
                new KeplerUrlHandlerProvider(),
                open(files.newWatchService()),
                files.getPath("/").register(open(files.newWatchService()), StandardWatchEventKinds.ENTRY_CREATE),
                path,
                Files.getFileStore(path),
                Files.readAttributes(path, BasicFileAttributes.class));
        add(open(Files.newInputStream(path)), open(Files.newDirectoryStream(files.getPath("/"))));
        add(open(Files.newByteChannel(path)), open(FileChannel.open(path)), open(AsynchronousFileChannel.open(path)));
        add(Files.getFileAttributeView(path, BasicFileAttributeView.class), files.getUserPrincipalLookupService());
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:" + home.resolve("outbox"));
        KeplerOutbox.createTable(database);
        add(open(KeplerOutbox.start(database, cluster)), JdbcSeeds.of(database, "shop"));
        UploadSweeper sweeper = UploadSweeper.of(cluster, "plain/uploads/", database, "SELECT 'uploads/a'");
        add(sweeper, sweeper.dryRun());
        add(open(MirrorCopy.open(cluster, "plain", Target.kepler("site", url, "root", SECRET))));
        add(ConfigBackup.of(cluster), ConfigBackup.ApplyOptions.defaults());
    }

    private static void addValues(String url, Path home) {
        Target target = Target.s3("site", url, "id", SECRET);
        add(
                target,
                target.credentials(),
                BucketImport.from(target),
                MirrorOptions.defaults(),
                new Mirrors.Rule(FollowerStatus.Kind.MIRROR, false, Map.of()),
                MirrorCopy.RestoreOptions.defaults());
        add(PutOptions.defaults().withProgress((done, total) -> {}), GetOptions.defaults(), DeleteOptions.defaults());

        add(
                ListOptions.prefix("a"),
                FolderOptions.defaults(),
                FileQuery.ALL.named("*.txt"),
                NameFilter.ALL.withExclude("*.tmp"));
        add(
                Profiles.in(home.resolve("profiles")),
                new Profile("home", url, Credentials.root(SECRET)),
                new Keyring(List.of(SECRET)));
        add(new S3Access(URI.create(url), "here", "id", SECRET), options.s3(), options.httpAccess());
    }

    private static <T extends AutoCloseable> T open(T resource) {
        OPEN.push(resource);
        return resource;
    }

    /** Adds objects, and all objects within them. */
    private static void add(Object... objects) {
        for (Object object : objects) {
            if (object instanceof Optional<?> optional) {
                optional.ifPresent(ToStringTest::add);
            } else if (object instanceof Collection<?> all) {
                add(all.toArray());
            } else if (object.getClass().getName().matches("io\\.keplerfs\\..*|.*Proxy.*")) {
                SAMPLES.add(object);
                if (object instanceof Record && PublicTypes.all().contains(object.getClass())) {
                    Arrays.stream(object.getClass().getRecordComponents()).forEach(part -> add(valueOf(part, object)));
                }
            }
        }
    }

    private static Object valueOf(RecordComponent part, Object record) {
        try {
            return Optional.ofNullable(part.getAccessor().invoke(record));
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException(failed);
        }
    }

    @AfterAll
    static void close() throws Exception {
        while (!OPEN.isEmpty()) {
            OPEN.pop().close();
        }
    }

    @Test
    void everyTextIsShortAndHasNeitherInternalsNorSecrets() {
        assertThat(SAMPLES.stream()
                        .filter(sample -> isBad(sample.toString()))
                        .map(sample -> sample.getClass().getName() + ": " + sample + "\n")
                        .distinct())
                .isEmpty();
    }

    private static boolean isBad(String text) {
        return text.length() > MAX_LENGTH
                || INTERNALS.matcher(text).find()
                || SECRETS.stream().anyMatch(text::contains);
    }

    /** Their text is the documented way to see all settings, so it alone has many lines. */
    @Test
    void theOptionsOfANodeHideTheirSecrets() {
        assertThat(options.toString().lines()).isNotEmpty().noneMatch(ToStringTest::isBad);
    }

    /** Records, enums and exceptions get a text from the JDK. An SPI is implemented by the application. */
    @Test
    void everyOtherTypeOfTheApiHasASample() {
        List<String> missing = new ArrayList<>();
        for (Class<?> type : PublicTypes.all()) {
            String name = type.getName();
            boolean isExempt = type.isRecord()
                    || type.isEnum()
                    || type.isAnnotation()
                    || Throwable.class.isAssignableFrom(type)
                    || name.startsWith("io.keplerfs.spi.")
                    || PublicTypes.internal().contains(type.getNestHost())
                    || CALLBACKS.contains(type.getSimpleName())
                    || type == KeplerOptions.class
                    || Arrays.stream(type.getDeclaredMethods())
                            .allMatch(method -> Modifier.isStatic(method.getModifiers()));
            if (!isExempt && SAMPLES.stream().noneMatch(type::isInstance)) {
                missing.add(name);
            }
        }
        assertThat(missing).isEmpty();
    }
}

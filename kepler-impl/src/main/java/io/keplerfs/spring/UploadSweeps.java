package io.keplerfs.spring;

import com.google.common.base.Suppliers;
import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spring.mapping.Attachments;
import io.keplerfs.spring.mapping.Marks;
import io.keplerfs.spring.mapping.UnreadableKeysException;
import io.keplerfs.spring.sweeps.LossCheck;
import io.keplerfs.work.IsolatedThreads;
import java.lang.reflect.AnnotatedElement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Starts the sweepers of {@code kepler.uploads} and of the {@link Attachment}s when all beans exist, so after the migrations of the database.
 * The paths of the settings are protected for the whole life of this bean, which outlasts the template. Those of attachments are known
 * only from its start on, because the mapping may need beans that need the template. Thread-safe.
 */
final class UploadSweeps implements SmartLifecycle, AutoCloseable {
    static final String BEAN_SUFFIX = "UploadSweeper";

    /** A cluster that answers has its verdict by the end of the start, unless the query is slow. */
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(1);

    /** An application need not have spring-jdbc. */
    private static final String ROUTING = "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource";

    private final KeplerProperties properties;
    private final ObjectProvider<KeplerCluster> clusters;
    private final ConfigurableListableBeanFactory beans;
    private final Map<String, UploadSettings> entries;
    private final String ownName;
    private final Supplier<Attachments> attachments;
    private final Map<String, LossCheck> checks = new ConcurrentSkipListMap<>();
    private final Provisioning bucketsOfAttachments = new Provisioning();
    private final CompletableFuture<Collection<UploadSweeper>> started = new CompletableFuture<>();

    /** What {@link #close} does. */
    private final List<Runnable> endings = new CopyOnWriteArrayList<>();

    private volatile Map<String, UploadSweeper> sweepers = Map.of();
    private volatile boolean isRunning;

    /** @param ownName lets Spring close the sweepers before their cluster */
    @SuppressWarnings("UnnecessaryMethodReference") // In the Android flavour, Guava's supplier is none of the JDK.
    UploadSweeps(
            KeplerProperties properties,
            ObjectProvider<KeplerCluster> clusters,
            ConfigurableListableBeanFactory beans,
            String ownName) {
        this.properties = properties;
        this.clusters = clusters;
        this.beans = beans;
        this.ownName = ownName;
        this.attachments = Suppliers.memoize(this::findAttachments)::get;
        this.entries = new ConcurrentSkipListMap<>(UploadSettings.all(properties));
        entries.forEach((name, entry) -> protect(name, entry.path(), KeplerProperties.PREFIX + entry.property()));
    }

    private Attachments findAttachments() {
        try {
            return Attachments.find(beans, new Marks(UploadSweeps::folderOf), ownName);
        } catch (UnreadableKeysException refused) {
            throw new SetupException(
                    "No query can be derived for the @Attachment " + refused.mark() + ", because "
                            + refused.getMessage(),
                    "Remove that annotation. Set kepler.uploads.NAME.path to "
                            + refused.mark().folder()
                            + ", and kepler.uploads.NAME.keys to a query that returns all keys of the attribute. With several databases, use a bean of the type UploadSweeper. See docs/java/attachments.md",
                    refused);
        }
    }

    private static Optional<UploadPath> folderOf(AnnotatedElement member) {
        try {
            return Optional.ofNullable(AnnotatedElementUtils.getMergedAnnotation(member, Attachment.class))
                    .map(attachment -> UploadPath.parse(attachment.value()));
        } catch (IllegalArgumentException refused) {
            throw new SetupException(
                    "The @Attachment of " + member + " is invalid: " + refused.getMessage(),
                    "Name a bucket and a folder, such as files/pets/",
                    refused);
        }
    }

    /** @param setting what precedes {@code .accept-loss} in the advice after a loss */
    private void protect(String name, UploadPath path, String setting) {
        LossCheck check = new LossCheck(path, setting + ".accept-loss");
        checks.put(name, check);
        endings.add(SweptPath.reserve(clusters.getObject(), path, check)::close);
        beans.registerDependentBean(beans.resolveNamedBean(KeplerCluster.class).getBeanName(), ownName);
    }

    /** Spring calls it for the bean of each entry. */
    UploadSweeper newSweeper(String name) {
        UploadSettings entry = Objects.requireNonNull(entries.get(name));
        if (entry.keys().isEmpty() && !attachments.get().folders().contains(entry.path())) {
            throw entry.missingKeys();
        }
        List<Attachments.Query> queries = new ArrayList<>();
        entry.keys().ifPresent(sql -> queries.add(new Attachments.Query(databaseOf(name, entry), sql)));
        queries.addAll(attachments.get().queriesOf(entry.path().bucket()));
        // A key may pass to a table of another entry. A trusted query may have a LIMIT, which would end the start.
        for (UploadSettings other : entries.values()) {
            if (other.path().bucket().equals(entry.path().bucket()) && !other.trustsKeys()) {
                other.keys()
                        .filter(sql ->
                                queries.stream().noneMatch(known -> known.sql().equals(sql)))
                        .ifPresent(sql -> queries.add(new Attachments.Query(databaseOf(name, other), sql)));
            }
        }
        return entry.newSweeper(clusters.getObject(), queries, properties);
    }

    private DataSource databaseOf(String name, UploadSettings entry) {
        String problem = KeplerProperties.PREFIX + entry.property() + " is set, but ";
        try {
            NamedBeanHolder<DataSource> database = beans.resolveNamedBean(DataSource.class);
            beans.registerDependentBean(database.getBeanName(), name + BEAN_SUFFIX);
            if (mayRoute(database.getBeanInstance())) {
                throw new SetupException(
                        problem
                                + "the data source routes to several databases, or does not tell whether it does. The query would see only one",
                        "Replace the setting with a bean of the type UploadSweeper. Give it the pool of the primary database, or a"
                                + " function that returns the keys of all tenants. See docs/java/uploads.md");
            }
            return database.getBeanInstance();
        } catch (NoUniqueBeanDefinitionException several) {
            throw new SetupException(
                    problem + "the sweep cannot choose among the data sources " + several.getBeanNamesFound(),
                    "Mark the one that has the rows as @Primary, or replace the setting with a bean of the type UploadSweeper");
        } catch (NoSuchBeanDefinitionException none) {
            throw new SetupException(
                    problem + "the application has no DataSource",
                    "Add spring-boot-starter-jdbc and a driver, or replace the setting with a bean of the type UploadSweeper"
                            + " that takes its keys from a function");
        }
    }

    private static boolean mayRoute(DataSource database) {
        try {
            return database.isWrapperFor(Class.forName(ROUTING, false, UploadSweeps.class.getClassLoader()));
        } catch (ClassNotFoundException withoutSpringJdbc) {
            return false;
        } catch (SQLException unknown) {
            return true;
        }
    }

    /** The sweepers of the settings and the application's own beans, by name. Empty until the application has started. */
    Map<String, UploadSweeper> byName() {
        return sweepers;
    }

    /** Completes with all sweepers once the application has started. */
    CompletionStage<Collection<UploadSweeper>> started() {
        return started;
    }

    /** Spring may stop a context and start it again. The sweepers run on meanwhile, as the node does. */
    @Override
    public synchronized void start() {
        isRunning = true;
        if (!sweepers.isEmpty()) {
            return;
        }
        attachments.get().folders().forEach(this::addFolder);
        createBuckets();
        Map<String, UploadSweeper> found = new TreeMap<>();
        for (String bean : beans.getBeanNamesForType(UploadSweeper.class, false, false)) {
            found.put(bean.replaceFirst("(?<=.)" + BEAN_SUFFIX + "$", ""), beans.getBean(bean, UploadSweeper.class));
        }
        entries.forEach((name, entry) -> {
            try {
                var unused =
                        beans.getBean(name + BEAN_SUFFIX, UploadSweeper.class).start();
            } catch (IllegalArgumentException refused) {
                throw properties.invalid(entry.property(), refused.getMessage());
            }
        });
        attachments.get().units().forEach(unit -> unit.removals().accept(this::noteRemoved));
        sweepers = Collections.unmodifiableMap(found);
        started.complete(sweepers.values());
        report();
        entries.forEach((name, entry) -> {
            LossCheck check = Objects.requireNonNull(checks.get(name));
            if (entry.acceptsLoss()) {
                newThread(check.skip(sweeperOf(entry.path()))).start();
            } else {
                begin(check, entry.path());
            }
        });
    }

    /** Each entry reads all attachments of its bucket. A sweeper of the application's own may read none, so it learns nothing. */
    private void noteRemoved(String bucket, String key) {
        if (TransactionFiles.isInTransaction()
                && entries.values().stream().anyMatch(entry -> entry.path().covers(bucket, key))) {
            SweptPath.find(clusters.getObject(), bucket, key)
                    .ifPresent(sweeper -> TransactionFiles.current(KeplerTemplate::addToLedger)
                            .hasRemoved(sweeper, key));
        }
    }

    /** Gives a folder of attachments a sweeper, unless an entry of the settings has that path. */
    private void addFolder(UploadPath folder) {
        for (UploadSettings other : entries.values()) {
            if (other.path().equals(folder)) {
                return;
            } else if (other.path().overlaps(folder)) {
                throw new SetupException(
                        "@Attachment(\"" + folder + "\") overlaps the swept path " + other.path(),
                        "Write the same path in both places, or choose folders that are not inside each other");
            }
        }
        String name = freeName(folder);
        UploadSettings entry = UploadSettings.ofAttachments(name, folder, properties);
        entries.put(name, entry);
        String setting = KeplerProperties.PREFIX + entry.property();
        protect(name, folder, setting + ".path=" + folder + " and " + setting);
        UploadSweeper sweeper = newSweeper(name);
        endings.add(0, sweeper::close);
        beans.registerSingleton(name + BEAN_SUFFIX, sweeper);
    }

    /** The folder {@code files/pets/} is called {@code files-pets}. */
    private String freeName(UploadPath folder) {
        String plain = folder.toString().replaceAll("[^A-Za-z0-9]+", "-").replaceFirst("-$", "");
        String name = plain;
        for (int number = 2; beans.containsBean(name + BEAN_SUFFIX); number++) {
            name = plain + "-" + number;
        }
        return name;
    }

    /** The beans of the application have had their turn, so a bucket that they create keeps their settings. */
    private void createBuckets() {
        List<String> names = attachments.get().folders().stream()
                .map(UploadPath::bucket)
                .distinct()
                .toList();
        if (names.isEmpty()) {
            return;
        }
        KeplerNode node = beans.getBeanProvider(KeplerNode.class).getIfUnique();
        bucketsOfAttachments.addBuckets(node == null ? clusters.getObject() : node.cluster(), names);
        bucketsOfAttachments.start(work -> new IsolatedThreads().newThread("kepler-buckets", work));
        endings.add(bucketsOfAttachments::close);
        try {
            bucketsOfAttachments.await(BRIEF_WAIT);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void report() {
        beans.getBean(Provisioning.class)
                .alsoReport(
                        () -> bucketsOfAttachments
                                .obstacle()
                                .or(() -> checks.values().stream()
                                        .flatMap(one -> one.obstacle().stream())
                                        .findFirst()),
                        () -> checks.values().stream()
                                .flatMap(one -> one.knownLoss().stream())
                                .findFirst());
    }

    /** Until the check has passed, the application is not ready, and its node or client denies no file of the path. */
    private void begin(LossCheck check, UploadPath path) {
        List<SweptPath.Listener> all =
                entries.values().stream().map(entry -> sweeperOf(entry.path())).toList();
        Thread thread = newThread(check.begin(sweeperOf(path), all));
        KeplerNode node = beans.getBeanProvider(KeplerNode.class).getIfUnique();
        endings.add(Provisioning.expectFiles(node == null ? client() : node.cluster(), path, check));
        thread.start();
        if (node == null || node.health().ready()) {
            var unused = HealthReport.within(BRIEF_WAIT, check.decided(), false);
        }
    }

    /** It ends with this bean. */
    private Thread newThread(Runnable work) {
        Thread thread = new IsolatedThreads().newThread("kepler-sweep", work);
        endings.add(() -> {
            thread.interrupt();
            Uninterruptibles.joinUninterruptibly(thread, BRIEF_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        });
        return thread;
    }

    private KeplerCluster client() {
        return Optional.ofNullable(
                        beans.getBeanProvider(ClientConfiguration.class).getIfUnique())
                .flatMap(ClientConfiguration::client)
                .orElseGet(clusters::getObject);
    }

    private SweptPath.Listener sweeperOf(UploadPath path) {
        return SweptPath.find(clusters.getObject(), path.bucket(), path.prefix())
                .orElseThrow();
    }

    @Override
    public void stop() {
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    /** A wrong query must end the start before the web server takes requests. */
    @Override
    public int getPhase() {
        return 0;
    }

    @Override
    public void close() {
        endings.forEach(Runnable::run);
    }
}

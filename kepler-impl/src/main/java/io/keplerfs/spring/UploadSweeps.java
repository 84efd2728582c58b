package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spring.sweeps.LossCheck;
import io.keplerfs.work.IsolatedThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.NamedBeanHolder;
import org.springframework.context.SmartLifecycle;

/**
 * Starts the sweepers of {@code kepler.uploads} when all beans exist, so after the migrations of the database. Their paths are protected
 * for the whole life of this bean, which outlasts the template. Thread-safe.
 */
final class UploadSweeps implements SmartLifecycle, AutoCloseable {
    static final String BEAN_SUFFIX = "UploadSweeper";

    /** A cluster that answers has its verdict by the end of the start, unless the query is slow. */
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(1);

    private final KeplerProperties properties;
    private final ObjectProvider<KeplerCluster> clusters;
    private final ConfigurableListableBeanFactory beans;
    private final Map<String, UploadSettings> entries;
    private final Map<String, LossCheck> checks = new TreeMap<>();

    /** What {@link #close} does. */
    private final List<Runnable> endings = new CopyOnWriteArrayList<>();

    private volatile Map<String, UploadSweeper> sweepers = Map.of();
    private volatile boolean isRunning;

    /** @param ownName lets Spring close the sweepers before their cluster */
    UploadSweeps(
            KeplerProperties properties,
            ObjectProvider<KeplerCluster> clusters,
            ConfigurableListableBeanFactory beans,
            String ownName) {
        this.properties = properties;
        this.clusters = clusters;
        this.beans = beans;
        this.entries = UploadSettings.all(properties);
        entries.forEach((name, entry) -> {
            LossCheck check = new LossCheck(entry.path(), KeplerProperties.PREFIX + entry.property() + ".accept-loss");
            checks.put(name, check);
            endings.add(SweptPath.reserve(clusters.getObject(), entry.path(), check)::close);
            beans.registerDependentBean(
                    beans.resolveNamedBean(KeplerCluster.class).getBeanName(), ownName);
        });
    }

    /** Spring calls it for the bean of each entry. */
    UploadSweeper newSweeper(String name) {
        UploadSettings entry = Objects.requireNonNull(entries.get(name));
        String problem = KeplerProperties.PREFIX + entry.property() + " is set, but ";
        try {
            NamedBeanHolder<DataSource> database = beans.resolveNamedBean(DataSource.class);
            beans.registerDependentBean(database.getBeanName(), name + BEAN_SUFFIX);
            return entry.newSweeper(clusters.getObject(), database.getBeanInstance(), properties);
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

    /** The sweepers of the settings and the application's own beans, by name. Empty until the application has started. */
    Map<String, UploadSweeper> byName() {
        return sweepers;
    }

    /** Spring may stop a context and start it again. The sweepers run on meanwhile, as the node does. */
    @Override
    public synchronized void start() {
        isRunning = true;
        if (!sweepers.isEmpty()) {
            return;
        }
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
        sweepers = Collections.unmodifiableMap(found);
        entries.forEach((name, entry) -> {
            if (!entry.acceptsLoss()) {
                begin(Objects.requireNonNull(checks.get(name)), entry.path());
            }
        });
    }

    /** Until the check has passed, the application is not ready, and its node denies no file of the path. */
    private void begin(LossCheck check, UploadPath path) {
        List<SweptPath.Listener> all =
                entries.values().stream().map(entry -> sweeperOf(entry.path())).toList();
        Thread thread = new IsolatedThreads().newThread("kepler-sweep", check.begin(sweeperOf(path), all));
        endings.add(thread::interrupt);
        KeplerNode node = beans.getBeanProvider(KeplerNode.class).getIfUnique();
        if (node != null) {
            endings.add(Provisioning.expectFiles(node.cluster(), path, check));
        }
        Provisioning buckets = beans.getBean(Provisioning.class);
        buckets.alsoReport(
                () -> checks.values().stream()
                        .flatMap(one -> one.obstacle().stream())
                        .findFirst(),
                () -> checks.values().stream()
                        .flatMap(one -> one.knownLoss().stream())
                        .findFirst());
        thread.start();
        if (node == null || node.health().ready()) {
            var unused = HealthReport.within(BRIEF_WAIT, check.decided(), false);
        }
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

package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spring.testnode.TestNode;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.work.IsolatedThreads;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Starts a node or connects a client as the properties below {@code kepler} say. Each of the beans {@link KeplerOptions}, {@link
 * KeplerNode}, {@link KeplerCluster} and {@link KeplerTemplate} gives way to one of the application.
 */
@AutoConfiguration
@Conditional(KeplerAutoConfiguration.Enabled.class)
@Import({
    NodeConfiguration.class,
    MigrationOrder.Initialization.class,
    ClientConfiguration.class,
    UploadsConfiguration.class,
    WebConfiguration.class,
    HealthConfiguration.class,
    EndpointConfiguration.class,
    MetricsConfiguration.class,
    ObservationConfiguration.class,
    SecretMasking.class
})
public final class KeplerAutoConfiguration {
    /** A lone node needs far less. A node without seeds that others have joined needs those, and must start without them. */
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(10);

    KeplerAutoConfiguration() {}

    @Bean
    @Lazy(false)
    KeplerProperties keplerProperties(Environment environment) {
        PropertyNames.check(environment);
        KeplerProperties properties = new KeplerProperties(environment);
        if (properties.get("mode", KeplerProperties.Mode.class).isEmpty()
                && !properties.list("urls").isEmpty()) {
            throw new SetupException(
                    "kepler.urls is set, but the application would start a node of its own and store its files there",
                    "Set kepler.mode to client, or remove kepler.urls");
        } else if (properties.get("mode", KeplerProperties.Mode.class).equals(Optional.of(KeplerProperties.Mode.CLIENT))
                && NodeProperties.hasBackup(properties)) {
            throw new SetupException(
                    "kepler.backup or kepler.restore-from is set, but a client runs no backup and no restore",
                    "Set BACKUP or RESTORE_FROM on the nodes, and remove the property here");
        }
        var unused = properties.buckets(); // refuses a bad name before a node starts
        var unusedRules = properties.expiry();
        var unusedSwitch = properties.get(TestNode.SWITCH, Boolean.class);
        return properties;
    }

    /** A node without seeds needs no other to begin. So the first start of a new application has its buckets at once. */
    @Bean
    @Lazy(false)
    @DependsOn(MigrationOrder.BEAN)
    Provisioning keplerBuckets(
            BeanFactory beans,
            KeplerProperties properties,
            ObjectProvider<KeplerOptions> options,
            ObjectProvider<KeplerNode> nodes,
            ObjectProvider<KeplerCluster> clusters)
            throws InterruptedException {
        KeplerNode node = nodes.getIfUnique();
        Provisioning provisioning = new Provisioning();
        // A node creates the buckets of its options. A client, or a node with options of the application, leaves them
        // to this bean.
        List<String> ofNode = node == null
                ? List.of()
                : options.stream().flatMap(one -> one.buckets().stream()).toList();
        provisioning.addBuckets(
                node == null ? clusters.getObject() : node.cluster(),
                properties.buckets().stream()
                        .filter(name -> !ofNode.contains(name))
                        .toList());
        provisioning.addExpiry(
                node == null ? clusters.getObject() : node.cluster(),
                properties.application(beans),
                properties.expiry());
        provisioning.start(work -> new IsolatedThreads().newThread("kepler-buckets", work));
        if (options.stream().anyMatch(one -> foundsAlone(one, properties))) {
            provisioning.await(BRIEF_WAIT);
            if (node != null && !ofNode.isEmpty()) {
                var unused = node.awaitReady(BRIEF_WAIT);
            }
        }
        return provisioning;
    }

    static boolean foundsAlone(KeplerOptions options, KeplerProperties properties) {
        return options.seeds().isEmpty()
                && (options.seedProvider().isEmpty() || ignoresDatabase(options, properties))
                && options.ownsData()
                && options.expectedNodes() <= 1;
    }

    private static boolean ignoresDatabase(KeplerOptions options, KeplerProperties properties) {
        return options.seedProvider().orElseThrow() instanceof JdbcSeeds
                && options.isLoopbackOnly()
                && !properties.getOrDefault("discovery-loopback", Boolean.class);
    }

    /** Spring makes this kind of bean first, so every {@code @Value} can name a file. */
    @Bean
    static BeanFactoryPostProcessor keplerProtocolResolver(ConfigurableApplicationContext context) {
        BucketCheck buckets = BucketCheck.of(context);
        return beans -> context.addProtocolResolver((value, loader) -> Locations.ofResource(value)
                .map(location -> {
                    KeplerResource resource = KeplerResource.at(location, beans.getBean(KeplerCluster.class));
                    buckets.warnIfMissing(BucketAndKey.parse(location).bucket());
                    return resource;
                })
                .orElse(null));
    }

    @Bean
    static BeanFactoryPostProcessor keplerPathEditor(ConfigurableApplicationContext context) {
        return beans -> beans.addPropertyEditorRegistrar(new BucketPaths.Registrar(context, BucketCheck.of(context)));
    }

    /** Code for a disk often creates its directories in a constructor. So the first path waits briefly for the cluster. */
    @Bean
    @Lazy
    BucketPaths keplerPaths(KeplerCluster cluster, ObjectProvider<KeplerNode> nodes, Provisioning keplerBuckets)
            throws InterruptedException {
        KeplerNode node = nodes.getIfUnique();
        if (node == null || node.awaitReady(BRIEF_WAIT)) {
            keplerBuckets.await(BRIEF_WAIT);
        }
        return new BucketPaths(cluster);
    }

    /** Reads the mode as every other choice is read. */
    static final class IsClient implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return new KeplerProperties(context.getEnvironment()).getOrDefault("mode", KeplerProperties.Mode.class)
                    == KeplerProperties.Mode.CLIENT;
        }
    }

    static final class IsEmbedded implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return !new IsClient().matches(context, metadata);
        }
    }

    /** Unlike {@code @ConditionalOnProperty}, it refuses an unknown value, which would only show as a missing bean. */
    static final class Enabled implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            KeplerProperties properties = new KeplerProperties(context.getEnvironment());
            boolean enabled = properties.getOrDefault("enabled", Boolean.class);
            if (enabled) {
                var unused = properties.get("mode", KeplerProperties.Mode.class);
            }
            return enabled;
        }
    }
}

package io.keplerfs.spring;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.node.HostedNode;
import io.keplerfs.node.WeakSecretException;
import io.keplerfs.node.host.OptionalLibrary;
import io.keplerfs.spring.testnode.TestNode;
import io.keplerfs.values.OnShutdown;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;

/**
 * Makes the beans of an embedded node. They are never lazy, because other nodes need this one even if the application does not.
 *
 * <p>Spring destroys beans after the web server has stopped, and each before those that it was made from. So the order at the end
 * is: web server, beans of the application, drain, node.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(KeplerAutoConfiguration.IsEmbedded.class)
final class NodeConfiguration {
    private static final Logger log = LoggerFactory.getLogger(NodeConfiguration.class);

    @Bean
    @DependsOn(MigrationOrder.BEAN)
    @ConditionalOnMissingBean({KeplerOptions.class, KeplerNode.class, KeplerCluster.class})
    KeplerOptions keplerOptions(
            KeplerProperties properties,
            Environment environment,
            ObjectProvider<KeplerOptionsCustomizer> customizers,
            ConfigurableListableBeanFactory beans) {
        KeplerOptions.Builder builder = NodeProperties.builder(properties, environment);
        new JdbcDiscovery(properties, environment, beans).seeds().ifPresent(builder::seedProvider);
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        try {
            KeplerOptions options = new PluginBeans(beans).addTo(builder.build());
            options = properties.isForTestNode() ? TestNode.withFreePorts(options, properties::isSet) : options;
            return NodeProperties.checkLabel(NodeProperties.withStoredLabel(options, environment), environment);
        } catch (IllegalArgumentException contradiction) {
            throw new SetupException(PropertyNames.translate(contradiction), "Correct these properties", contradiction);
        }
    }

    @Bean
    @Lazy(false)
    @DependsOn(MigrationOrder.BEAN)
    @ConditionalOnMissingBean({KeplerNode.class, KeplerCluster.class})
    KeplerNode keplerNode(
            KeplerOptions options,
            KeplerProperties properties,
            ListableBeanFactory beans,
            ConfigurableApplicationContext context) {
        new PluginBeans(beans).warnOfUnused(options);
        if (options.httpPort() != KeplerOptions.NO_HTTP && !OptionalLibrary.NETTY.isUsable()) {
            throw new SetupException(
                    "kepler.http-port is " + options.httpPort()
                            + ", but the HTTP gateway needs Netty, which is missing or too old",
                    OptionalLibrary.NETTY.advice() + ", or turn the gateway off with the port -1");
        }
        try {
            KeplerNode node = HostedNode.start(isTrainingRun() ? forTraining(options) : options, rules(properties));
            context.addApplicationListener(
                    new ApplicationProgress(context, HostedNode.of(node).orElseThrow()));
            return node;
        } catch (IOException | IllegalArgumentException refused) {
            throw explain(refused, options);
        }
    }

    /** These properties also hold for options and nodes that the application has made itself. */
    private static HostedNode.Rules rules(KeplerProperties properties) {
        return new HostedNode.Rules(
                /* reportsStart= */ true,
                properties.get("on-shutdown", OnShutdown.class),
                properties.get("drain-timeout", Duration.class));
    }

    /** The run that builds a class archive or an AOT cache. Spring halts the JVM as soon as it has made the beans. */
    private static boolean isTrainingRun() {
        return "onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit"));
    }

    /** Beans may use the cluster while they are made. They get one in memory, which leaves no file in the image and calls no seed. */
    private static KeplerOptions forTraining(KeplerOptions real) {
        log.info(
                "this is a training run, so the node is alone and in memory. It does not use {}", real.dataDirectory());
        KeplerOptions.Builder alone =
                KeplerOptions.inMemory(real.label(), InMemoryNetwork.create()).buckets(real.buckets());
        real.s3().keyFile().filter(Files::isReadable).ifPresent(alone::encryptionKeyFile);
        real.encryptionKeys().ifPresent(alone::encryptionKeys);
        return alone.build();
    }

    /** Messages about ports and certificates name their settings. Those about the secret and the directory do not. */
    private static SetupException explain(Exception refused, KeplerOptions options) {
        String problem = PropertyNames.translate(refused);
        String action;
        if (PropertyNames.ALL.stream().anyMatch(problem::contains)) {
            action = "Correct the properties that are named above";
        } else if (refused instanceof WeakSecretException) {
            action = "Correct kepler.cluster-secret";
        } else {
            action = "Check kepler.data-directory (" + options.dataDirectory().toAbsolutePath() + ") and kepler.label ("
                    + options.label()
                    + "). Each node needs a directory of its own that it can write, and keeps the label of its first start";
        }
        return new SetupException("The KeplerFS node cannot start: " + problem, action, refused);
    }

    @Bean
    @Lazy(false)
    @ConditionalOnBean(KeplerNode.class)
    DisposableBean keplerShutdown(KeplerProperties properties, KeplerNode node) {
        Optional<Duration> timeout = properties.get("drain-timeout", Duration.class);
        if (timeout.filter(time -> time.isNegative() || time.isZero()).isPresent()) {
            throw properties.invalid("drain-timeout", "it must be positive");
        }
        return switch (properties.get("on-shutdown", OnShutdown.class).orElse(OnShutdown.LEAVE)) {
            case LEAVE -> () -> {};
            case DRAIN -> () -> HostedNode.of(node).ifPresent(hosted -> hosted.hostDrains(timeout));
        };
    }

    @Bean
    @DependsOn({MigrationOrder.BEAN, "keplerBuckets", "keplerShutdown"})
    @ConditionalOnBean(KeplerNode.class)
    @ConditionalOnMissingBean
    KeplerCluster keplerCluster(KeplerNode node, ObjectProvider<ClusterDecorator> decorator) {
        return ClusterDecorator.apply(decorator, node.cluster());
    }
}

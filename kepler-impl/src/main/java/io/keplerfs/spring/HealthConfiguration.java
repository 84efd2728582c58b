package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spring.sweeps.SweepAnswers;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Makes the health indicators {@code kepler} and {@code keplerLiveness}, with the classes of the Spring Boot that runs. A rollout
 * is only safe with them, so {@code management.health.defaults.enabled} does not turn them off.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnExpression("${management.health.kepler.enabled:true}")
final class HealthConfiguration {
    private static final String BOOT_3 = "org.springframework.boot.actuate.health.HealthIndicator";
    private static final String BOOT_4 = "org.springframework.boot.health.contributor.HealthIndicator";

    @Bean
    static ProbeGroups keplerProbeGroups(ConfigurableEnvironment environment) {
        return new ProbeGroups(environment);
    }

    private static Supplier<HealthReport> readiness(
            ObjectProvider<KeplerNode> nodes,
            KeplerCluster cluster,
            Provisioning buckets,
            UploadSweeps sweeps,
            FileMoves moves) {
        KeplerNode node = nodes.getIfUnique();
        return () -> (node == null ? HealthReport.remote(cluster, buckets) : HealthReport.readiness(node, buckets))
                .with("uploads", new SweepAnswers(sweeps.byName()).lastSweeps())
                .with("expiry", buckets.withheldExpiry())
                .with("moves", moves.progress());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = BOOT_3)
    static final class Boot3 {
        @Bean
        @ConditionalOnMissingBean(name = "keplerHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator keplerHealthIndicator(
                ObjectProvider<KeplerNode> nodes,
                KeplerCluster cluster,
                Provisioning buckets,
                UploadSweeps sweeps,
                FileMoves moves) {
            return indicator(readiness(nodes, cluster, buckets, sweeps, moves));
        }

        @Bean
        @ConditionalOnBean(KeplerNode.class)
        @ConditionalOnMissingBean(name = "keplerLivenessHealthIndicator")
        org.springframework.boot.actuate.health.HealthIndicator keplerLivenessHealthIndicator(KeplerNode node) {
            return indicator(() -> HealthReport.liveness(node));
        }

        private static org.springframework.boot.actuate.health.HealthIndicator indicator(Supplier<HealthReport> check) {
            return () -> {
                HealthReport report = check.get();
                return org.springframework.boot.actuate.health.Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = BOOT_4)
    @ConditionalOnMissingClass(BOOT_3)
    static final class Boot4 {
        @Bean
        @ConditionalOnMissingBean(name = "keplerHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator keplerHealthIndicator(
                ObjectProvider<KeplerNode> nodes,
                KeplerCluster cluster,
                Provisioning buckets,
                UploadSweeps sweeps,
                FileMoves moves) {
            return indicator(readiness(nodes, cluster, buckets, sweeps, moves));
        }

        @Bean
        @ConditionalOnBean(KeplerNode.class)
        @ConditionalOnMissingBean(name = "keplerLivenessHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator keplerLivenessHealthIndicator(KeplerNode node) {
            return indicator(() -> HealthReport.liveness(node));
        }

        private static org.springframework.boot.health.contributor.HealthIndicator indicator(
                Supplier<HealthReport> check) {
            return () -> {
                HealthReport report = check.get();
                return org.springframework.boot.health.contributor.Health.status(report.status())
                        .withDetails(report.details())
                        .build();
            };
        }
    }
}

package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.micrometer.KeplerObservations;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Lets the application's {@link ObservationRegistry} observe the calls of the cluster bean. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "io.micrometer.observation.ObservationRegistry")
final class ObservationConfiguration {

    @Bean
    @Lazy(false)
    Observer keplerObserver(KeplerProperties properties, ListableBeanFactory beans) {
        return new Observer(
                properties.getOrDefault("observations.enabled", Boolean.class),
                properties.getOrDefault("observations.keys", Boolean.class),
                beans);
    }

    /** Asks for the registry only when all beans exist. One of its handlers or meters may need the cluster, which would be a cycle. */
    static final class Observer implements ClusterDecorator, SmartInitializingSingleton {
        private final boolean enabled;
        private final boolean showsKeys;
        private final ListableBeanFactory beans;
        private volatile ObservationRegistry registry = ObservationRegistry.NOOP;

        Observer(boolean enabled, boolean showsKeys, ListableBeanFactory beans) {
            this.enabled = enabled;
            this.showsKeys = showsKeys;
            this.beans = beans;
        }

        @Override
        public KeplerCluster decorate(KeplerCluster cluster) {
            if (!isWanted()) {
                return cluster;
            }
            KeplerObservations observations = KeplerObservations.ofCurrent(() -> registry);
            return (showsKeys ? observations.withKeys() : observations).observe(cluster);
        }

        @Override
        public void afterSingletonsInstantiated() {
            if (isWanted()) {
                registry = beans.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP);
            }
        }

        private boolean isWanted() {
            return enabled && beans.getBeanNamesForType(ObservationRegistry.class, true, false).length > 0;
        }
    }
}

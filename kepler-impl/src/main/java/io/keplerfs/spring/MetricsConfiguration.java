package io.keplerfs.spring;

import io.keplerfs.KeplerNode;
import io.keplerfs.micrometer.KeplerMeters;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Hands the metrics of an embedded node to Micrometer. The actuator binds them to every registry. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "io.micrometer.core.instrument.binder.MeterBinder")
final class MetricsConfiguration {
    @Bean
    @ConditionalOnBean(KeplerNode.class)
    @ConditionalOnMissingBean
    KeplerMeters keplerMeters(KeplerNode node) {
        return new KeplerMeters(node);
    }
}

package io.keplerfs.spring;

import io.keplerfs.KeplerNode;
import io.keplerfs.micrometer.KeplerMeters;
import io.keplerfs.spring.sweeps.SweepMeters;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Hands the metrics of an embedded node and of the sweeps to Micrometer. The actuator binds them to every registry. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "io.micrometer.core.instrument.binder.MeterBinder")
final class MetricsConfiguration {
    @Bean
    @ConditionalOnBean(KeplerNode.class)
    @ConditionalOnMissingBean
    KeplerMeters keplerMeters(KeplerNode node) {
        return new KeplerMeters(node);
    }

    @Bean
    SweepMeters keplerSweepMeters(ObjectProvider<UploadSweeps> sweeps) {
        return new SweepMeters(() -> sweeps.getObject().started());
    }
}

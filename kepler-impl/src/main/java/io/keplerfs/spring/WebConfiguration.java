package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Makes the beans that need spring-web. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.http.ResponseEntity")
final class WebConfiguration {
    @Bean
    @ConditionalOnMissingBean
    KeplerTemplate keplerTemplate(KeplerCluster cluster) {
        return new KeplerTemplate(cluster);
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnProperty(name = "kepler.web.problems", matchIfMissing = true)
    KeplerExceptionHandler.ForServlets keplerExceptionHandler() {
        return new KeplerExceptionHandler.ForServlets();
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnProperty(name = "kepler.web.problems", matchIfMissing = true)
    KeplerExceptionHandler.ForWebFlux keplerReactiveExceptionHandler() {
        return new KeplerExceptionHandler.ForWebFlux();
    }
}

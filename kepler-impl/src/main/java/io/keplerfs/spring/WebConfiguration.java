package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.spring.serving.BrokenDownloads;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Makes the beans that need spring-web. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.http.ResponseEntity")
final class WebConfiguration {
    /** The paths of {@code kepler.uploads} are protected before any bean has the template. */
    @Bean
    @DependsOn({MigrationOrder.BEAN, UploadsConfiguration.SWEEPS})
    @ConditionalOnMissingBean
    KeplerTemplate keplerTemplate(KeplerCluster cluster) {
        return new KeplerTemplate(cluster);
    }

    @Bean
    @ConditionalOnWebApplication
    @Conditional(WantsProblems.class)
    KeplerExceptionHandler keplerExceptionHandler() {
        return new KeplerExceptionHandler();
    }

    /** Loading this class needs Spring MVC. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.web.servlet.HandlerExceptionResolver")
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static final class ForServlets {
        @Bean
        BrokenDownloads keplerBrokenDownloads() {
            return new BrokenDownloads();
        }
    }

    static final class WantsProblems implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return new KeplerProperties(context.getEnvironment()).getOrDefault("web.problems", Boolean.class);
        }
    }
}

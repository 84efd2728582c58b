package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Offers {@link KeplerEndpoint} to the actuator, which decides who sees it. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.Access")
final class EndpointConfiguration {
    @Bean
    @ConditionalOnSingleCandidate(KeplerCluster.class)
    @Conditional(IdIsFree.class)
    KeplerEndpoint keplerActuatorEndpoint(KeplerCluster cluster, ObjectProvider<KeplerNode> node, UploadSweeps sweeps) {
        return new KeplerEndpoint(cluster, () -> Optional.ofNullable(node.getIfUnique()), sweeps::byName);
    }

    /** Gives way to an endpoint of the application, because two with one id stop its start. */
    static final class IdIsFree implements Condition {
        @Override
        public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
            var beans = Objects.requireNonNull(context.getBeanFactory());
            return Stream.of(beans.getBeanNamesForType(Object.class, true, false))
                    .map(name -> beans.findAnnotationOnBean(name, Endpoint.class, false))
                    .noneMatch(endpoint -> endpoint != null && endpoint.id().equals("kepler"));
        }
    }
}

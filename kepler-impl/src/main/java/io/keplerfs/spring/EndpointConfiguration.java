package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Offers {@link KeplerEndpoint} to the actuator, which decides who sees it. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.Access")
final class EndpointConfiguration {
    private static final String ROLES = "management.endpoint.kepler.roles";

    @Bean
    @ConditionalOnSingleCandidate(KeplerCluster.class)
    @Conditional(IdIsFree.class)
    KeplerEndpoint keplerActuatorEndpoint(KeplerCluster cluster, ObjectProvider<KeplerNode> node, UploadSweeps sweeps) {
        return new KeplerEndpoint(cluster, () -> Optional.ofNullable(node.getIfUnique()), sweeps::byName);
    }

    /** With roles, the endpoint refuses every caller who has none of them, also if the application has no security at all. */
    @Bean
    OperationInvokerAdvisor keplerActuatorRoles(Environment environment) {
        List<String> roles = Binder.get(environment)
                .bind(ROLES, Bindable.listOf(String.class))
                .orElse(List.of());
        return (endpoint, type, parameters, invoker) -> roles.isEmpty() || !endpoint.equals(EndpointId.of("kepler"))
                ? invoker
                : call -> hasAnyOf(roles, call)
                        ? invoker.invoke(call)
                        : new WebEndpointResponse<>(Map.of("message", "the caller has no role of " + ROLES), 403);
    }

    private static boolean hasAnyOf(List<String> roles, InvocationContext call) {
        SecurityContext caller = call.resolveArgument(SecurityContext.class);
        return caller != null && caller.getPrincipal() != null && roles.stream().anyMatch(caller::isUserInRole);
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

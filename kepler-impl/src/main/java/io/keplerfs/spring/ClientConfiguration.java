package io.keplerfs.spring;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.node.host.OptionalLibrary;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.SystemText;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Connects to the gateways of a cluster that runs elsewhere. */
@Configuration(proxyBeanMethods = false)
@Conditional(KeplerAutoConfiguration.IsClient.class)
final class ClientConfiguration {
    private volatile Optional<KeplerCluster> client = Optional.empty();

    /** The client without its {@link ClusterDecorator}. Empty if the application has a cluster bean of its own. */
    Optional<KeplerCluster> client() {
        return client;
    }

    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    KeplerCluster keplerCluster(KeplerProperties properties, ObjectProvider<ClusterDecorator> decorator) {
        if (!OptionalLibrary.OKHTTP.isUsable()) {
            throw new SetupException(
                    "kepler.mode is client, but the remote client needs OkHttp, which is missing or too old",
                    OptionalLibrary.OKHTTP.advice());
        }
        List<String> urls = properties.list("urls");
        if (urls.isEmpty()) {
            throw new SetupException(
                    "kepler.mode is client, but kepler.urls is empty",
                    "Set kepler.urls to the addresses of one or more gateways, such as http://127.0.0.1:3000");
        }
        try {
            KeplerCluster connected = KeplerCluster.connect(String.join(",", urls), credentials(properties));
            client = Optional.of(connected);
            return ClusterDecorator.apply(decorator, connected);
        } catch (IllegalArgumentException refused) {
            throw new SetupException(
                    "The KeplerFS client cannot start: " + PropertyNames.translate(refused),
                    "Check kepler.urls, kepler.key and kepler.ca-file",
                    refused);
        }
    }

    private static Credentials credentials(KeplerProperties properties) {
        Credentials key = properties
                .get("key", String.class)
                .map(Credentials::new)
                .or(() -> SecretText.meant(properties.clusterSecrets()).stream()
                        .findFirst()
                        .map(Credentials::root))
                .orElseGet(() -> Credentials.from(SystemText.clientVariables()));
        return properties.get("ca-file", Path.class).map(key::trusting).orElse(key);
    }
}

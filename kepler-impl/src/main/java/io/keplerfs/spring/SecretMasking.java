package io.keplerfs.spring;

import io.keplerfs.settings.Settings;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.Words;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Keeps the secrets out of {@code /actuator/env}, also if that shows values. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.SanitizingFunction")
final class SecretMasking {
    /** It compares values, because a secret also appears under the name of the variable that a placeholder reads. */
    @Bean
    SanitizingFunction keplerSanitizingFunction(KeplerProperties properties) {
        List<String> secrets = Stream.of(
                        properties.targets().stream().flatMap(SecretMasking::secretsOf),
                        SecretText.meant(properties.clusterSecrets()).stream(),
                        Stream.of("key", Settings.KEY_SECRET.name())
                                .flatMap(name -> properties.get(name, String.class).stream())
                                .map(Words::clean))
                .flatMap(some -> some)
                .filter(secret -> !secret.isEmpty())
                .toList();
        return data -> PropertyNames.isSecret(data.getKey())
                        || secrets.stream().anyMatch(String.valueOf(data.getValue())::contains)
                ? data.withSanitizedValue()
                : data;
    }

    /** A variable often has the token alone, and the property puts the scheme before it. */
    private static Stream<String> secretsOf(Target target) {
        TargetCredentials credentials = target.credentials();
        return Stream.of(
                credentials.secret(),
                credentials.sessionToken(),
                credentials.authorization().replaceFirst("^\\S+ +", ""),
                target.proxyLogin().replaceFirst("^[^:]*:?", ""));
    }
}

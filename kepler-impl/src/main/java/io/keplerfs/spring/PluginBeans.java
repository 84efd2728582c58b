package io.keplerfs.spring;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;

/** Hands the beans of the application that implement an SPI to its node. */
final class PluginBeans {
    private static final Logger log = LoggerFactory.getLogger(PluginBeans.class);

    private final ListableBeanFactory beans;

    PluginBeans(ListableBeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Fills in what properties and customizers have left open. A store, a transport and a membership are looked up when the node
     * starts, so they may be made from its options.
     */
    KeplerOptions addTo(KeplerOptions given) {
        KeplerOptions.Builder builder = given.toBuilder();
        if (given.transport().isEmpty()) {
            later(Transport.class).ifPresent(builder::transport);
        }
        if (given.membership().isEmpty()) {
            later(Membership.class).ifPresent(builder::membership);
        }
        if (given.storeFactory().isEmpty() && given.chunkStorage().isEmpty()) {
            later(Store.class).ifPresent(builder::store);
            later(Store.Factory.class)
                    .ifPresent(
                            factory -> builder.openStore(local -> factory.get().open(local)));
            later(ChunkStorage.class).map(Supplier::get).ifPresent(builder::chunkStorage);
        }
        if (given.encryptionKeys().isEmpty() && given.s3().keyFile().isEmpty()) {
            later(EncryptionKeyProvider.class).map(Supplier::get).ifPresent(builder::encryptionKeys);
        }
        if (given.seedProvider().isEmpty()
                && given.seeds().isEmpty()
                && builder.build().membership().isEmpty()) {
            later(SeedProvider.class).map(Supplier::get).ifPresent(builder::seedProvider);
        }
        return builder.build();
    }

    private <T> Optional<Supplier<T>> later(Class<T> type) {
        int count = names(type).size();
        // Released applications may have several beans of the older SPIs, and have started without any.
        boolean mayIgnore =
                type != ChunkStorage.class && type != Store.Factory.class && type != EncryptionKeyProvider.class;
        return count == 0
                        || (count > 1
                                && mayIgnore
                                && beans.getBeanProvider(type).getIfUnique() == null)
                ? Optional.empty()
                : Optional.of(() -> only(type));
    }

    private <T> T only(Class<T> type) {
        try {
            return beans.getBean(type);
        } catch (NoUniqueBeanDefinitionException several) {
            throw unclear(type, several);
        }
    }

    void warnOfUnused(KeplerOptions options) {
        unused(options)
                .forEach(type -> log.warn(
                        "the node does not use the {} {}, because none of several is @Primary, another option takes its place, or the application builds its own KeplerOptions",
                        type.getCanonicalName(),
                        names(type)));
    }

    private Stream<Class<?>> unused(KeplerOptions options) {
        Map<Class<?>, Optional<?>> chosen = Map.of(
                SeedProvider.class,
                options.seedProvider(),
                ChunkStorage.class,
                options.chunkStorage(),
                EncryptionKeyProvider.class,
                options.encryptionKeys(),
                Store.class,
                options.storeFactory(),
                Store.Factory.class,
                options.storeFactory(),
                Transport.class,
                options.transport(),
                Membership.class,
                options.membership());
        return chosen.entrySet().stream()
                .filter(spi -> spi.getValue().isEmpty() && !names(spi.getKey()).isEmpty())
                .map(Map.Entry::getKey);
    }

    private SetupException unclear(Class<?> type, Throwable cause) {
        return new SetupException(
                "The KeplerFS node takes one " + type.getCanonicalName() + ", but cannot choose among the beans "
                        + names(type),
                "Mark one as @Primary, or set one in a KeplerOptionsCustomizer",
                cause);
    }

    private List<String> names(Class<?> type) {
        return List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type));
    }
}

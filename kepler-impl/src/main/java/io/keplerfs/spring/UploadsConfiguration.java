package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.UploadSweeper;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/** Makes an {@link UploadSweeper} bean for each entry of {@code kepler.uploads}. Without an entry, it starts nothing. */
@Configuration(proxyBeanMethods = false)
@Import(UploadsConfiguration.SweeperBeans.class)
final class UploadsConfiguration {
    static final String SWEEPS = "keplerUploadSweeps";

    @Bean(SWEEPS)
    @Lazy(false)
    @DependsOn(MigrationOrder.BEAN)
    UploadSweeps keplerUploadSweeps(
            KeplerProperties properties,
            ObjectProvider<KeplerCluster> clusters,
            ConfigurableListableBeanFactory beans) {
        return new UploadSweeps(properties, clusters, beans, SWEEPS);
    }

    @Bean
    @Lazy(false)
    FileMoves keplerFileMoves(KeplerProperties properties, ConfigurableListableBeanFactory beans, UploadSweeps sweeps) {
        return new FileMoves(properties, beans, sweeps);
    }

    static final class SweeperBeans implements ImportBeanDefinitionRegistrar {
        private final Environment environment;

        SweeperBeans(Environment environment) {
            this.environment = environment;
        }

        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            for (String name :
                    UploadSettings.all(new KeplerProperties(environment)).keySet()) {
                registry.registerBeanDefinition(
                        name + UploadSweeps.BEAN_SUFFIX,
                        BeanDefinitionBuilder.rootBeanDefinition(UploadSweeper.class)
                                .setFactoryMethodOnBean("newSweeper", SWEEPS)
                                .addConstructorArgValue(name)
                                .addDependsOn(SWEEPS)
                                .getBeanDefinition());
            }
        }
    }
}

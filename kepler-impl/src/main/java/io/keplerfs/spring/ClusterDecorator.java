package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import org.springframework.beans.factory.ObjectProvider;

/** Wraps the cluster bean. It keeps the optional types of {@link ObservationConfiguration} out of the classes that make that bean. */
interface ClusterDecorator {
    KeplerCluster decorate(KeplerCluster cluster);

    static KeplerCluster apply(ObjectProvider<ClusterDecorator> decorator, KeplerCluster cluster) {
        ClusterDecorator present = decorator.getIfAvailable();
        return present == null ? cluster : present.decorate(cluster);
    }
}

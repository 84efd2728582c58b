package io.keplerfs.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Gives tests a cluster of real nodes in memory. Parameters of the type {@link KeplerTestCluster} get it, and those of the type
 * {@link io.keplerfs.KeplerCluster} get its {@linkplain KeplerTestCluster#cluster() files}. Fields and parameters with {@link KeplerBucket} get buckets of it.
 *
 * <p>On a class, all its tests share one cluster, also those of {@code @Nested} classes. Each test begins with all nodes running and
 * connected, whatever the test before it did. These tests run one after another, also if JUnit runs others in parallel. Subclasses
 * inherit the annotation, and each has a cluster of its own.
 *
 * <p>On a method or a nested class, it gives that one a cluster of its own.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(KeplerExtension.class)
@ResourceLock(providers = OneTestAtATime.class)
@SuppressWarnings("exports") // users of this annotation require JUnit themselves
public @interface KeplerTest {
    /** The number of nodes, 1 to {@value KeplerTestCluster#MAX_NODES}. */
    int nodes() default 3;

    /**
     * Whether the cluster also serves S3, on loopback. Parameters of the type {@link S3Access} then get its {@linkplain
     * KeplerTestCluster#s3() endpoint and credentials}. The tests need {@code io.netty:netty-codec-http} for this.
     */
    boolean s3() default false;
}

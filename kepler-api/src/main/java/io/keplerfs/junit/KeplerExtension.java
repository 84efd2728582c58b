package io.keplerfs.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotatedFields;
import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import io.keplerfs.Bucket;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Serves {@link KeplerTest} and {@link KeplerBucket}. It has no state of its own. A cluster is in the store of the class or method with
 * the annotation, and a bucket in the store of the class or test that first asked for it.
 */
final class KeplerExtension implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(KeplerExtension.class);

    /** JUnit closes this with its store: version 5.12 through the one interface, later ones through the other. */
    @SuppressWarnings("deprecation")
    private record Started(KeplerTestCluster cluster)
            implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        @Override
        public void close() {
            cluster.close();
        }
    }

    /** A constructor then gets the cluster and the buckets of the test that its instance is made for. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        inject(context, context.getRequiredTestClass(), null);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        restoreSharedCluster(context); // a @BeforeAll method may have made faults
        for (Object instance : context.getRequiredTestInstances().getAllInstances()) {
            inject(context, instance.getClass(), instance);
        }
        // A @BeforeEach method may stop so many nodes that no bucket can be created afterwards.
        for (Parameter parameter : context.getRequiredTestMethod().getParameters()) {
            if (findAnnotation(parameter, KeplerBucket.class).isPresent()) {
                bucket(context, parameter, parameter.getType());
            }
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        restoreSharedCluster(context);
    }

    private static void restoreSharedCluster(ExtensionContext test) throws IOException, InterruptedException {
        Started shared = annotated(test)
                .filter(owner -> owner.getTestMethod().isEmpty())
                .map(owner -> owner.getStore(NAMESPACE).get(owner.getUniqueId(), Started.class))
                .orElse(null);
        if (shared != null) {
            shared.cluster.restore();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == KeplerTestCluster.class
                || parameter.getParameter().getType() == S3Access.class
                || parameter.isAnnotated(KeplerBucket.class)
                || (isUnclaimedCluster(parameter) && annotated(context).isPresent());
    }

    /** JUnit refuses a parameter with two resolvers. Spring and Mockito claim theirs by annotations, and a parameterized test its first. */
    private static boolean isUnclaimedCluster(ParameterContext asking) {
        List<String> ofMethod = Arrays.stream(asking.getDeclaringExecutable().getAnnotations())
                .map(found -> found.annotationType().getSimpleName())
                .toList();
        return asking.getParameter().getType() == KeplerCluster.class
                && asking.getParameter().getAnnotations().length == 0
                && !ofMethod.contains("Autowired")
                && !(ofMethod.contains("ParameterizedTest") && asking.getIndex() == 0);
    }

    @Override
    public Object resolveParameter(ParameterContext asking, ExtensionContext context) {
        Parameter parameter = asking.getParameter();
        if (asking.isAnnotated(KeplerBucket.class)) {
            return bucket(context, parameter, parameter.getType());
        }
        KeplerTestCluster cluster = cluster(context, parameter);
        if (parameter.getType() == S3Access.class) {
            return cluster.s3();
        }
        return parameter.getType() == KeplerCluster.class ? cluster.cluster() : cluster;
    }

    /** @param instance null for the static fields */
    private static void inject(ExtensionContext context, Class<?> type, @Nullable Object instance)
            throws IllegalAccessException {
        for (Field field : findAnnotatedFields(type, KeplerBucket.class)) {
            if (Modifier.isFinal(field.getModifiers())) {
                throw new ExtensionConfigurationException(
                        "@KeplerBucket cannot set " + describe(field) + ", because it is final");
            }
            if (Modifier.isStatic(field.getModifiers()) == (instance == null)) {
                Bucket bucket = bucket(context, field, field.getType());
                field.setAccessible(true);
                field.set(instance, bucket);
            }
        }
    }

    private static Bucket bucket(ExtensionContext context, AnnotatedElement target, Class<?> type) {
        if (type != Bucket.class) {
            throw new ExtensionConfigurationException("@KeplerBucket needs the type io.keplerfs.Bucket, but "
                    + describe(target) + " has the type " + type.getName());
        }
        KeplerTestCluster cluster = cluster(context, target);
        String name = findAnnotation(target, KeplerBucket.class).orElseThrow().value();
        List<Object> key = List.of(cluster, name.isEmpty() ? target : name);
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        Bucket bucket = store.get(key, Bucket.class);
        if (bucket == null) {
            bucket = call("the bucket for " + describe(target), () -> cluster.emptyBucket(name));
            store.put(key, bucket);
        }
        return bucket;
    }

    /** Starts the cluster when the first field or parameter asks for it. */
    private static KeplerTestCluster cluster(ExtensionContext context, AnnotatedElement target) {
        ExtensionContext owner = annotated(context)
                .orElseThrow(() -> new ExtensionConfigurationException(
                        "there is no cluster for " + describe(target) + ". Add @KeplerTest to the class "
                                + context.getRequiredTestClass().getSimpleName()));
        ExtensionContext.Store store = owner.getStore(NAMESPACE);
        Started started = store.get(owner.getUniqueId(), Started.class);
        if (started == null) {
            KeplerTest wanted =
                    findAnnotation(owner.getElement(), KeplerTest.class).orElseThrow();
            started = new Started(call(
                    "the cluster of @KeplerTest",
                    () -> wanted.s3()
                            ? KeplerTestCluster.startWithS3(wanted.nodes())
                            : KeplerTestCluster.start(wanted.nodes())));
            store.put(owner.getUniqueId(), started);
        }
        return started.cluster;
    }

    /** Finds the innermost method or class with {@link KeplerTest}. */
    private static Optional<ExtensionContext> annotated(ExtensionContext context) {
        return findAnnotation(context.getElement(), KeplerTest.class).isPresent()
                ? Optional.of(context)
                : context.getParent().flatMap(KeplerExtension::annotated);
    }

    private interface Call<T> {
        T run() throws IOException, InterruptedException;
    }

    private static <T> T call(String what, Call<T> call) {
        try {
            return call.run();
        } catch (IllegalArgumentException | InvalidRequestException refused) {
            throw new ExtensionConfigurationException("cannot make " + what + ": " + refused.getMessage(), refused);
        } catch (IOException failure) {
            throw new ParameterResolutionException("cannot make " + what + ": " + failure.getMessage(), failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new ParameterResolutionException("interrupted while making " + what, interrupted);
        }
    }

    private static String describe(AnnotatedElement target) {
        return target instanceof Parameter parameter
                ? "the parameter " + parameter.getName() + " of "
                        + parameter.getDeclaringExecutable().getName()
                : "the field " + ((Field) target).getName();
    }
}

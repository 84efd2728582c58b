package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.keplerfs.KeplerException;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.platform.commons.support.ReflectionSupport;

/** Compiles one class with a mistake, and runs a test of this package against it. The caller must be {@code @Isolated}. */
final class PlantedSource {
    private PlantedSource() {}

    static void assertFound(String file, String right, String wrong, String test) {
        assertFound(test, Patch.replacing(file, right, wrong).plant().inPlace());
    }

    static void assertFound(String test, PatchedCode code) {
        assertThat(failureOf(test, code))
                .get()
                .isInstanceOfAny(AssertionError.class, CompletionException.class, KeplerException.class);
    }

    static Optional<Throwable> failureOf(String test, PatchedCode code) {
        return code.call(() -> {
            Class<?> type = ReflectionSupport.tryToLoadClass(
                            PlantedSource.class.getPackageName() + "." + test.split("#")[0],
                            PlantedSource.class.getClassLoader())
                    .getOrThrow(IllegalStateException::new);
            Object instance = ReflectionSupport.newInstance(type);
            Method method =
                    ReflectionSupport.findMethod(type, test.split("#")[1]).orElseThrow();
            return Optional.ofNullable(catchThrowable(() -> ReflectionSupport.invokeMethod(method, instance)));
        });
    }
}

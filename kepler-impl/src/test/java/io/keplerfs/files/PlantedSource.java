package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.keplerfs.KeplerException;
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.spi.ToolProvider;
import org.junit.platform.commons.support.ReflectionSupport;

/** Compiles one class with a mistake, and runs a test of this package against it. */
final class PlantedSource {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private PlantedSource() {}

    static void assertFound(String file, String right, String wrong, String test, Path directory) throws Exception {
        Path original = Path.of("src/main/java/io/keplerfs", file + ".java");
        String source = Files.readString(original);
        assertThat(source).containsOnlyOnce(right);
        Path changed = Files.writeString(directory.resolve(original.getFileName()), source.replace(right, wrong));
        assertThat(ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(
                                System.out,
                                System.err,
                                "-proc:none",
                                "-cp",
                                CLASS_PATH,
                                "-d",
                                directory.toString(),
                                changed.toString()))
                .isZero();

        assertThat(failureOf(test, directory))
                .get()
                .isInstanceOfAny(AssertionError.class, CompletionException.class, KeplerException.class);
    }

    /** Runs one test with its own copy of the project's classes. Those in the directory come first. */
    static Optional<Throwable> failureOf(String test, Path classes) throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : (classes + File.pathSeparator + CLASS_PATH).split(File.pathSeparator)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader = new URLClassLoader(path.toArray(URL[]::new), new LibrariesOnly())) {
            Class<?> type = loader.loadClass("io.keplerfs.files." + test.split("#")[0]);
            Object instance = ReflectionSupport.newInstance(type);
            Method method = type.getDeclaredMethod(test.split("#")[1]);
            return Optional.ofNullable(catchThrowable(() -> ReflectionSupport.invokeMethod(method, instance)));
        }
    }

    private static final class LibrariesOnly extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("io.keplerfs.")) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }
    }
}

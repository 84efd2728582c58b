package io.keplerfs.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.cluster.register.Registers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * A second copy of this module and its tests, with the classes of a {@link Patch} in place of the real ones.
 *
 * <p>The JDK, the libraries and kepler-api are shared with the caller, so they keep their compiled code. Only the file system
 * of kepler-api is copied too. A story is serialized
 * into the copy. So it can capture numbers, strings and enums, and can return only values of shared types.
 */
public final class PatchedCode {
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    /** Serves all compilations, because it takes long to open the jars of the class path. */
    private static final JavaFileManager CLASS_PATH = COMPILER.getStandardFileManager(null, null, UTF_8);

    /** Code with a result, to be run in the copy. */
    public interface Story<T> extends Supplier<T>, Serializable {}

    /** Code without a result, to be run in the copy. */
    public interface Scenario extends Runnable, Serializable {}

    private final Loader loader;
    private final boolean inPlace;

    private PatchedCode(Loader loader, boolean inPlace) {
        this.loader = loader;
        this.inPlace = inPlace;
    }

    static synchronized PatchedCode compile(String name, Map<Path, String> sources) {
        Map<String, ByteArrayOutputStream> classes = new HashMap<>();
        JavaFileManager inMemory = new ForwardingJavaFileManager<>(CLASS_PATH) {
            @Override
            public JavaFileObject getJavaFileForOutput(
                    Location location, String className, JavaFileObject.Kind kind, FileObject source) {
                return new SimpleJavaFileObject(Path.of(className).toUri(), kind) {
                    @Override
                    public OutputStream openOutputStream() {
                        return classes.computeIfAbsent(className, absent -> new ByteArrayOutputStream());
                    }
                };
            }
        };
        List<JavaFileObject> units = sources.entrySet().stream()
                .map(source -> unit(source.getKey(), source.getValue()))
                .toList();
        StringWriter errors = new StringWriter();
        if (!COMPILER.getTask(errors, inMemory, null, List.of("-proc:none"), null, units)
                .call()) {
            throw new IllegalStateException(name + " does not compile:\n" + errors);
        }
        return new PatchedCode(new Loader(name, classes), false);
    }

    /**
     * Runs stories in the caller's own classes, with the patched methods swapped in meanwhile. That spares the JVM loading and
     * compiling a whole node again. A patch that a {@link ClassSwap} cannot apply still gets its copy.
     *
     * <p>The whole JVM has the bug during a story, so the test must be {@code @Isolated}. Static initializers do not run again.
     */
    public PatchedCode inPlace() {
        return new PatchedCode(loader, true);
    }

    /** Writes the patched classes into a folder, which another process can put first on its class path. */
    public void writeTo(Path folder) throws IOException {
        for (Map.Entry<String, ByteArrayOutputStream> code : loader.patched.entrySet()) {
            Path file = folder.resolve(code.getKey().replace('.', '/') + ".class");
            Files.createDirectories(file.getParent());
            Files.write(file, code.getValue().toByteArray());
        }
    }

    private static JavaFileObject unit(Path file, String text) {
        return new SimpleJavaFileObject(file.toUri(), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                return text;
            }
        };
    }

    /** Returns what the story returns with the bug, and throws what it throws. */
    @SuppressWarnings("unchecked") // The copy is the same lambda.
    public <T> T call(Story<T> story) {
        return withBug(story, patched -> ((Supplier<T>) patched).get());
    }

    /** Throws what the scenario throws with the bug. */
    public void run(Scenario scenario) {
        withBug(scenario, patched -> {
            ((Runnable) patched).run();
            return true;
        });
    }

    private <T> T withBug(Serializable lambda, Function<Object, T> runner) {
        Optional<ClassSwap> swap = inPlace ? ClassSwap.begin(loader.patched) : Optional.empty();
        try {
            return runner.apply(swap.isPresent() ? lambda : copyOf(lambda));
        } finally {
            swap.ifPresent(ClassSwap::end);
        }
    }

    private Object copyOf(Serializable lambda) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(lambda);
            out.flush();
            return new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())) {
                @Override
                protected Class<?> resolveClass(ObjectStreamClass type) throws ClassNotFoundException {
                    return Class.forName(type.getName(), false, loader);
                }
            }.readObject();
        } catch (IOException | ClassNotFoundException failure) {
            throw new IllegalStateException("cannot pass the lambda to " + loader.getName(), failure);
        }
    }

    /** Looks in the patched classes, then in this module, and only then asks its parent. */
    private static final class Loader extends URLClassLoader {
        private final Map<String, ByteArrayOutputStream> patched;

        Loader(String name, Map<String, ByteArrayOutputStream> patched) {
            super(name, new URL[] {homeOf(Registers.class), homeOf(Patch.class)}, Patch.class.getClassLoader());
            this.patched = patched;
        }

        private static URL homeOf(Class<?> type) {
            return type.getProtectionDomain().getCodeSource().getLocation();
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            ByteArrayOutputStream code = patched.get(name);
            if (code != null) {
                return defineClass(name, code.toByteArray(), 0, code.size());
            }
            if (name.startsWith("io.keplerfs.nio.")) {
                return copyOfParent(name);
            }
            boolean inModule = findResource(name.replace('.', '/') + ".class") != null;
            return inModule ? findClass(name) : getParent().loadClass(name);
        }

        private Class<?> copyOfParent(String name) throws ClassNotFoundException {
            try (InputStream stored = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (stored == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] code = stored.readAllBytes();
                return defineClass(name, code, 0, code.length);
            } catch (IOException failure) {
                throw new ClassNotFoundException(name, failure);
            }
        }
    }
}

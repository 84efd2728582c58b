package io.keplerfs.sim;

import com.google.common.base.Suppliers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import net.bytebuddy.agent.ByteBuddyAgent;

/** Replaces the methods of loaded classes for a while, as a debugger does. All other classes keep their compiled code. */
final class ClassSwap {
    /** A failure to attach fails the test. A copy of the code would break the classes of kepler-api, which could pass for the bug. */
    private static final Supplier<Instrumentation> JVM = Suppliers.memoize(ByteBuddyAgent::install);

    private final List<ClassDefinition> originals;

    private ClassSwap(List<ClassDefinition> originals) {
        this.originals = originals;
    }

    /** Empty, with nothing replaced, if the new code has other classes, fields, methods or lambdas. */
    static Optional<ClassSwap> begin(Map<String, ByteArrayOutputStream> classes) {
        List<ClassDefinition> originals = new ArrayList<>();
        List<ClassDefinition> replacements = new ArrayList<>();
        try {
            for (String name : new TreeSet<>(classes.keySet())) {
                // This initializes the class, so that its static fields keep nothing of the new code.
                Class<?> type = Class.forName(name);
                originals.add(new ClassDefinition(type, storedCode(type)));
                replacements.add(new ClassDefinition(type, classes.get(name).toByteArray()));
            }
            redefine(replacements);
        } catch (ClassNotFoundException | UnsupportedOperationException otherShape) {
            return Optional.empty();
        }
        return Optional.of(new ClassSwap(originals));
    }

    /** Brings the original methods back. */
    void end() {
        redefine(originals);
    }

    private static byte[] storedCode(Class<?> type) {
        try (InputStream stored = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return Objects.requireNonNull(stored).readAllBytes();
        } catch (IOException failure) {
            throw new IllegalStateException("cannot read " + type, failure);
        }
    }

    private static void redefine(List<ClassDefinition> classes) {
        try {
            JVM.get().redefineClasses(classes.toArray(ClassDefinition[]::new));
        } catch (ClassNotFoundException | UnmodifiableClassException failure) {
            throw new IllegalStateException("cannot replace the methods of a class", failure);
        }
    }
}

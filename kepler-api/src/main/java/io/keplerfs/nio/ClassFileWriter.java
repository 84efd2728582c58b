package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Writes a class without fields, in the format of chapter 4 of the JVM specification. Its methods have no branch, so they need no stack
 * map. Not thread-safe.
 */
final class ClassFileWriter {
    private static final int MAGIC = 0xcafebabe;
    private static final int JAVA_17 = 61;

    // The tags of constants.
    private static final int UTF8 = 1;
    private static final int CLASS = 7;
    private static final int METHOD_REF = 10;
    private static final int NAME_AND_TYPE = 12;

    // The instructions.
    private static final int ILOAD = 0x15;
    private static final int IRETURN = 0xac;
    private static final int RETURN = 0xb1;
    private static final int INVOKEVIRTUAL = 0xb6;
    private static final int INVOKESPECIAL = 0xb7;
    private static final int CHECKCAST = 0xc0;

    private final Class<?> parent;
    private final Output constants = new Output();
    private final Map<List<Object>, Integer> constantNumbers = new HashMap<>();
    private final Output declaration = new Output();
    private final Output methods = new Output();
    private int methodCount;

    /** Begins a subclass whose constructor passes arguments of the given types to that of its parent. */
    ClassFileWriter(String name, Class<?> parent, List<Class<?>> constructor) {
        this.parent = parent;
        declaration.shorts(Modifier.PUBLIC, type(name), type(parent.getName()), /* interfaces */ 0);
        MethodType signature = MethodType.methodType(void.class, constructor);
        new Code("<init>", signature).pushArguments().end(INVOKESPECIAL, "<init>", signature);
    }

    /** Begins a method that returns the result of one call to a method of the parent. */
    Code override(Method method) {
        return new Code(method.getName(), MethodType.methodType(method.getReturnType(), method.getParameterTypes()));
    }

    byte[] toBytes() {
        Output file = new Output();
        file.integer(MAGIC).integer(JAVA_17).shorts(1 + constantNumbers.size()).all(constants);
        file.all(declaration).shorts(/* fields */ 0, methodCount).all(methods).shorts(/* attributes */ 0);
        return file.toByteArray();
    }

    /** Collects the arguments of the call that a method makes. {@link #call} adds the method to the class. */
    final class Code {
        private final String name;
        private final MethodType signature;
        private final Output code = new Output();

        private Code(String name, MethodType signature) {
            this.name = name;
            this.signature = signature;
            code.octet(ILOAD + variantOf(parent)).octet(0);
        }

        Code pushArguments() {
            IntStream.range(0, signature.parameterCount()).forEach(this::load);
            return this;
        }

        /** Calls a method of the parent that returns {@code Object}, and casts its result. */
        void call(String target, Class<?>... parameters) {
            end(INVOKEVIRTUAL, target, MethodType.methodType(Object.class, parameters));
        }

        private void end(int instruction, String target, MethodType ofTarget) {
            invoke(instruction, parent, target, ofTarget);
            returnResult();
            int locals = slotOf(signature.parameterCount());
            Output attribute = new Output().shorts(/* stack */ locals, locals);
            attribute.integer(code.size()).all(code).shorts(/* exception handlers */ 0, /* attributes */ 0);
            methods.shorts(Modifier.PUBLIC, text(name), text(signature.descriptorString()), /* attributes */ 1);
            methods.shorts(text("Code")).integer(attribute.size()).all(attribute);
            methodCount++;
        }

        private void returnResult() {
            Class<?> result = signature.returnType();
            if (result == void.class) {
                code.octet(RETURN);
                return;
            }
            code.octet(CHECKCAST).shorts(type(result.getName()));
            code.octet(IRETURN + variantOf(result));
        }

        private void invoke(int instruction, Class<?> owner, String target, MethodType ofTarget) {
            int nameAndType = references(NAME_AND_TYPE, List.of(text(target), text(ofTarget.descriptorString())));
            code.octet(instruction).shorts(references(METHOD_REF, List.of(type(owner.getName()), nameAndType)));
        }

        private void load(int parameter) {
            code.octet(ILOAD + variantOf(signature.parameterType(parameter))).octet(slotOf(parameter));
        }

        private int slotOf(int parameter) {
            return 1
                    + signature.parameterList().stream()
                            .limit(parameter)
                            .mapToInt(type -> type == long.class || type == double.class ? 2 : 1)
                            .sum();
        }
    }

    /** The loads and the returns come in the order int, long, float, double, reference. */
    private static int variantOf(Class<?> type) {
        return type.isPrimitive()
                ? List.<Class<?>>of(long.class, float.class, double.class).indexOf(type) + 1
                : 4;
    }

    /** The names of this project are ASCII, for which the JVM's variant of UTF-8 is the usual one. */
    private int text(String value) {
        byte[] bytes = value.getBytes(UTF_8);
        return constant(UTF8, value, out -> out.shorts(bytes.length).writeBytes(bytes));
    }

    private int type(String name) {
        return references(CLASS, List.of(text(name.replace('.', '/'))));
    }

    private int references(int tag, List<Integer> others) {
        return constant(tag, others, out -> others.forEach(out::shorts));
    }

    private int constant(int tag, Object value, Consumer<Output> write) {
        return constantNumbers.computeIfAbsent(List.of(tag, value), added -> {
            write.accept(constants.octet(tag));
            return constantNumbers.size() + 1;
        });
    }

    private static final class Output extends ByteArrayOutputStream {
        Output octet(int value) {
            write(value);
            return this;
        }

        Output shorts(int... values) {
            for (int value : values) {
                octet(value >> Byte.SIZE).octet(value);
            }
            return this;
        }

        Output integer(int value) {
            return shorts(value >> Short.SIZE, value);
        }

        Output all(Output other) {
            writeBytes(other.toByteArray());
            return this;
        }
    }
}

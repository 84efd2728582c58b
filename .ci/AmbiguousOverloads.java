import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.lang.model.element.Element;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.ArrayType;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.ExecutableType;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.lang.model.util.Types;
import javax.tools.DiagnosticListener;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Fails if a new overload makes a released call ambiguous that passes {@code null} or Mockito's {@code any()}. japicmp takes every overload
 * for a harmless addition.
 *
 * <p>For each pair of a released and a new overload, this program writes the calls that could fit both, and compiles them against the release
 * and against today's code. The calls use raw types, so they miss an ambiguity that needs a particular type argument of a generic class.
 *
 * <p>The arguments are the class path of the release, today's class path, and the packages that programs may use.
 */
public final class AmbiguousOverloads {
    private static final String CONSTRUCTOR = "<init>";

    private record Overload(String name, List<TypeMirror> parameters, boolean isVarargs, Set<Modifier> modifiers) {
        String signature() {
            return name + parameters + isVarargs;
        }

        /** The types that this many arguments can have. Varargs take an array or its elements. */
        List<List<TypeMirror>> argumentTypes(int count) {
            List<List<TypeMirror>> forms = new ArrayList<>();
            if (count == parameters.size()) {
                forms.add(parameters);
            }
            int fixed = parameters.size() - 1;
            if (isVarargs && count >= fixed) {
                List<TypeMirror> spread = new ArrayList<>(parameters.subList(0, fixed));
                spread.addAll(
                        Collections.nCopies(count - fixed, ((ArrayType) parameters.get(fixed)).getComponentType()));
                forms.add(spread);
            }
            return forms;
        }
    }

    private AmbiguousOverloads() {}

    public static void main(String[] arguments) throws IOException {
        JavacTask release = compiler(arguments[0], "", ignored -> {});
        JavacTask today = compiler(arguments[1], "", ignored -> {});
        List<String> breaks = new ArrayList<>();
        Map<String, String> calls = new TreeMap<>();
        for (String name : List.of(arguments).subList(2, arguments.length)) {
            List<TypeElement> types = Stream.ofNullable(release.getElements().getPackageElement(name))
                    .flatMap(AmbiguousOverloads::visibleTypes)
                    .toList();
            if (types.isEmpty()) {
                breaks.add("the release has no public type in " + name + ", so nothing was compared");
            }
            for (TypeElement old : types) {
                TypeElement now = today.getElements().getTypeElement(old.toString());
                if (now == null) {
                    breaks.add(old + " is gone");
                } else {
                    calls.putAll(callsAtRisk(today, now, overloads(release, old)));
                }
            }
        }
        Set<String> ambiguous = ambiguous(calls, arguments[1]);
        ambiguous.removeAll(ambiguous(calls, arguments[0]));
        ambiguous.forEach(call -> breaks.add(call + " has become ambiguous"));
        breaks.forEach(System.out::println);
        System.exit(breaks.isEmpty() ? 0 : 1);
    }

    /** Maps the description of each call to the source of a class that makes it, from after the name of that class. */
    private static Map<String, String> callsAtRisk(JavacTask today, TypeElement type, List<Overload> released) {
        Set<String> signatures = released.stream().map(Overload::signature).collect(Collectors.toSet());
        Map<Boolean, List<Overload>> isReleased = overloads(today, type).stream()
                .collect(Collectors.partitioningBy(one -> signatures.contains(one.signature())));
        Map<String, String> calls = new TreeMap<>();
        for (Overload added : isReleased.get(false)) {
            for (Overload old : isReleased.get(true)) {
                if (old.name().equals(added.name())) {
                    String callee = old.name().equals(CONSTRUCTOR) ? "new " + type : type + "." + old.name();
                    for (String list : argumentsForBoth(today.getTypes(), old, added)) {
                        calls.put(callee + list, caller(type, old, list));
                    }
                }
            }
        }
        return calls;
    }

    private static List<String> argumentsForBoth(Types types, Overload old, Overload added) {
        List<String> lists = new ArrayList<>();
        int most = Math.max(old.parameters().size(), added.parameters().size()) + 1;
        for (int count = 0; count <= most; count++) {
            for (List<TypeMirror> own : old.argumentTypes(count)) {
                for (List<TypeMirror> other : added.argumentTypes(count)) {
                    for (String untyped : List.of("null", "any()")) {
                        lists.add(IntStream.range(0, count)
                                .mapToObj(at -> argument(types, own.get(at), other.get(at), untyped))
                                .collect(Collectors.joining(", ", "(", ")")));
                    }
                }
            }
        }
        return lists;
    }

    /** An argument keeps its type where it can. With more untyped arguments, the call may have been ambiguous in the release too. */
    private static String argument(Types types, TypeMirror own, TypeMirror other, String untyped) {
        return own.getKind().isPrimitive() || types.isAssignable(own, other)
                ? "(" + own.toString().replace("...", "[]") + ") x"
                : untyped;
    }

    /** Calls from outside and from a subclass, which also sees what is protected. */
    private static String caller(TypeElement type, Overload callee, String list) {
        String outside;
        String inside;
        if (callee.name().equals(CONSTRUCTOR)) {
            boolean isInner =
                    type.getNestingKind().isNested() && !type.getModifiers().contains(Modifier.STATIC);
            String outer = isInner ? "((" + type.getEnclosingElement() + ") x)." : "";
            outside = outer + "new " + (isInner ? type.getSimpleName() : type) + list;
            inside = "Sub() { " + outer + "super" + list + "; }";
        } else {
            String receiver = callee.modifiers().contains(Modifier.STATIC) ? type.toString() : "((" + type + ") x)";
            outside = receiver + "." + callee.name() + list;
            inside = "{ this." + callee.name() + list + "; }";
        }
        boolean hasSubclasses = type.getKind().isClass()
                && Collections.disjoint(type.getModifiers(), Set.of(Modifier.FINAL, Modifier.SEALED));
        return "{ static Object x; static native <T> T any(); { " + outside + "; } "
                + (hasSubclasses ? "abstract static class Sub extends " + type + " { " + inside + " } }" : "}");
    }

    /** Other errors, such as an uncaught exception, do not keep the compiler from choosing an overload. */
    private static Set<String> ambiguous(Map<String, String> calls, String classPath) throws IOException {
        List<String> byLine = List.copyOf(calls.keySet());
        String source = IntStream.range(0, byLine.size())
                .mapToObj(line -> "class Call" + line + calls.get(byLine.get(line)))
                .collect(Collectors.joining("\n"));
        Set<String> found = new TreeSet<>();
        DiagnosticListener<JavaFileObject> errors = error -> {
            if (error.getCode().equals("compiler.err.ref.ambiguous")) {
                found.add(byLine.get((int) error.getLineNumber() - 1));
            }
        };
        compiler(classPath, source, errors).analyze();
        return found;
    }

    private static List<Overload> overloads(JavacTask compiler, TypeElement type) {
        Types types = compiler.getTypes();
        return Stream.concat(
                        ElementFilter.constructorsIn(type.getEnclosedElements()).stream(),
                        ElementFilter.methodsIn(compiler.getElements().getAllMembers(type)).stream())
                .filter(AmbiguousOverloads::isVisible)
                .map(member -> {
                    ExecutableType seen = (ExecutableType) types.asMemberOf((DeclaredType) type.asType(), member);
                    return new Overload(
                            member.getSimpleName().toString(),
                            seen.getParameterTypes().stream()
                                    .map(types::erasure)
                                    .toList(),
                            member.isVarArgs(),
                            member.getModifiers());
                })
                .toList();
    }

    private static Stream<TypeElement> visibleTypes(Element parent) {
        return ElementFilter.typesIn(parent.getEnclosedElements()).stream()
                .filter(AmbiguousOverloads::isVisible)
                .flatMap(type -> Stream.concat(Stream.of(type), visibleTypes(type)));
    }

    private static boolean isVisible(Element element) {
        return !Collections.disjoint(element.getModifiers(), Set.of(Modifier.PUBLIC, Modifier.PROTECTED));
    }

    private static JavacTask compiler(String classPath, String source, DiagnosticListener<JavaFileObject> errors) {
        JavaFileObject file = new SimpleJavaFileObject(URI.create("string:///Calls.java"), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                return source;
            }
        };
        List<String> options = List.of("-proc:none", "-Xmaxerrs", "" + Integer.MAX_VALUE, "-cp", classPath);
        return (JavacTask)
                ToolProvider.getSystemJavaCompiler().getTask(null, null, errors, options, null, List.of(file));
    }
}

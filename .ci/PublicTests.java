import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the tests that use only the public types and members of exported packages, also through their helpers. It prints a line for
 * each test class: {@code public NAME}, or {@code internal NAME REASON}. A part of {@code .ci/released-tests}.
 *
 * <p>Arguments: the exported packages, the simple names of further classes that a test may use, the folders with the classes of the
 * product, and those with the classes of the tests. Each is a list with colons. It judges the tests of the first folder.
 */
public final class PublicTests {
    private static final Pattern TYPE = Pattern.compile("io/keplerfs/[\\w/$]+");

    private record Member(String owner, String name, String descriptor) {}

    /** @param hidden its members that are neither public nor protected */
    private record ClassFile(boolean isPublic, Set<Member> hidden, Set<String> usedTypes, Set<Member> usedMembers) {}

    private final List<String> exported;
    private final List<String> allowed;
    private final Map<String, ClassFile> product;
    private final Map<String, ClassFile> tests;

    private PublicTests(String[] arguments) throws IOException {
        exported = List.of(arguments[0].replace('.', '/').split(":"));
        allowed = List.of(arguments[1].split(":"));
        product = readAll(arguments[2].split(":"));
        tests = readAll(arguments[3].split(":"));
    }

    public static void main(String[] arguments) throws IOException {
        PublicTests all = new PublicTests(arguments);
        for (String name : readAll(arguments[3].split(":")[0]).keySet()) {
            if (name.matches("[^$]*(Test|IT)")) {
                String test = name.replace('/', '.');
                System.out.println(all.internalUse(name)
                        .map(use -> "internal " + test + " " + use)
                        .orElse("public " + test));
            }
        }
    }

    private Optional<String> internalUse(String test) {
        Set<String> seen = new HashSet<>(Set.of(test));
        Deque<String> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            String user = open.remove();
            for (String type : tests.get(user).usedTypes) {
                if (isAllowed(type)) {
                    continue;
                } else if (product.containsKey(type) && !isExported(type)) {
                    return Optional.of(simpleName(user) + " uses " + simpleName(type));
                } else if (tests.containsKey(type) && seen.add(type)) {
                    open.add(type);
                }
            }
            for (Member member : tests.get(user).usedMembers) {
                ClassFile owner = product.get(member.owner);
                if (owner != null && !isAllowed(member.owner) && owner.hidden.contains(member)) {
                    return Optional.of(simpleName(user) + " uses " + simpleName(member.owner) + "." + member.name);
                }
            }
        }
        return Optional.empty();
    }

    private boolean isAllowed(String type) {
        return allowed.contains(simpleName(topLevel(type)));
    }

    private boolean isExported(String type) {
        return exported.contains(type.substring(0, type.lastIndexOf('/')))
                && product.get(type).isPublic
                && product.get(topLevel(type)).isPublic;
    }

    private static String topLevel(String type) {
        return type.replaceFirst("\\$.*", "");
    }

    private static String simpleName(String type) {
        return type.substring(type.lastIndexOf('/') + 1);
    }

    private static Map<String, ClassFile> readAll(String... folders) throws IOException {
        Map<String, ClassFile> classes = new TreeMap<>();
        for (String folder : folders) {
            try (Stream<Path> files = Files.walk(Path.of(folder))) {
                for (Path file :
                        files.filter(path -> path.toString().endsWith(".class")).toList()) {
                    String name = Path.of(folder).relativize(file).toString().replace(".class", "");
                    classes.put(
                            name, read(name, new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)))));
                }
            }
        }
        return classes;
    }

    /** Follows chapter 4 of the specification of the JVM. */
    private static ClassFile read(String name, DataInputStream in) throws IOException {
        in.skipNBytes(8);
        int count = in.readUnsignedShort();
        int[] tags = new int[count];
        String[] texts = new String[count];
        int[][] links = new int[count][];
        for (int i = 1; i < count; i++) {
            tags[i] = in.readUnsignedByte();
            switch (tags[i]) {
                case 1 -> texts[i] = in.readUTF();
                case 7, 8, 16, 19, 20 -> links[i] = new int[] {in.readUnsignedShort()};
                case 3, 4, 9, 10, 11, 12, 17, 18 ->
                    links[i] = new int[] {in.readUnsignedShort(), in.readUnsignedShort()};
                case 15 -> in.skipNBytes(3);
                case 5, 6 -> {
                    in.skipNBytes(8);
                    i++; // a long or a double takes two places
                }
                default -> throw new IOException(name + " has a constant of the unknown kind " + tags[i]);
            }
        }
        Set<String> types = new TreeSet<>();
        Set<Member> members = new HashSet<>();
        for (int i = 1; i < count; i++) {
            if (texts[i] != null) {
                TYPE.matcher(texts[i]).results().forEach(type -> types.add(type.group()));
            } else if (tags[i] >= 9 && tags[i] <= 11) { // a field or a method
                int[] nameAndType = links[links[i][1]];
                members.add(new Member(texts[links[links[i][0]][0]], texts[nameAndType[0]], texts[nameAndType[1]]));
            }
        }
        boolean isPublic = Modifier.isPublic(in.readUnsignedShort());
        in.skipNBytes(4);
        in.skipNBytes(2L * in.readUnsignedShort());
        Set<Member> hidden = new HashSet<>(hiddenMembers(name, texts, in)); // fields
        hidden.addAll(hiddenMembers(name, texts, in)); // methods
        return new ClassFile(isPublic, hidden, types, members);
    }

    private static Set<Member> hiddenMembers(String owner, String[] texts, DataInputStream in) throws IOException {
        Set<Member> hidden = new HashSet<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            int flags = in.readUnsignedShort();
            Member member = new Member(owner, texts[in.readUnsignedShort()], texts[in.readUnsignedShort()]);
            if (!Modifier.isPublic(flags) && !Modifier.isProtected(flags)) {
                hidden.add(member);
            }
            for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
                in.skipNBytes(2);
                in.skipNBytes(in.readInt());
            }
        }
        return hidden;
    }
}

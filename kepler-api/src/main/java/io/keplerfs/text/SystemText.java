package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads the arguments and the environment of this process exactly.
 *
 * <p>The JVM decodes them by the locale, and puts U+FFFD for every byte that does not fit. Without a locale, as under cron, that
 * makes one name out of two. So a text with U+FFFD is read again as UTF-8 from the bytes that Linux keeps. It is refused if these are
 * no UTF-8, or if the system does not offer them.
 */
public final class SystemText {
    private static final char REPLACEMENT = '\ufffd';
    private static final String ADVICE = "Start kepler with its launcher bin/kepler, or set LC_ALL=C.UTF-8";

    /** The variables from which a client takes its credentials. */
    private static final String OF_CLIENT = "KEPLER_(KEY|KEY_FILE|CA_FILE)|(CLUSTER_SECRET|HTTP_TLS_CERT)(_FILE)?";

    private SystemText() {}

    /** @param decoded the arguments of {@code main} */
    public static List<String> arguments(List<String> decoded) {
        if (isWindows()) {
            return WindowsCommandLine.arguments(decoded, ofLocale());
        }
        return decoded.stream().anyMatch(SystemText::isSuspect) ? arguments(decoded, entries("cmdline")) : decoded;
    }

    /** @param commandLine all words of the process, with one character for each byte */
    static List<String> arguments(List<String> decoded, List<String> commandLine) {
        List<String> exact = new ArrayList<>();
        for (int i = 0; i < decoded.size(); i++) {
            int at = commandLine.size() - decoded.size() + i;
            Optional<String> bytes = at < 0 ? Optional.empty() : Optional.of(commandLine.get(at));
            exact.add(exact("argument " + (i + 1), decoded.get(i), bytes));
        }
        return exact;
    }

    /** Returns the variables for {@link io.keplerfs.Credentials#from}. */
    public static Map<String, String> clientVariables() {
        return variables(name -> name.matches(OF_CLIENT));
    }

    /** @param isRead whether a variable must be exact. Those of other programs may hold any bytes */
    public static Map<String, String> variables(Predicate<String> isRead) {
        Map<String, String> decoded = System.getenv();
        return decoded.values().stream().anyMatch(SystemText::isSuspect)
                ? variables(decoded, isRead, entries("environ"))
                : decoded;
    }

    static Map<String, String> variables(Map<String, String> decoded, Predicate<String> isRead, List<String> entries) {
        Map<String, String> exact = new HashMap<>(decoded);
        exact.replaceAll((name, value) ->
                isRead.test(name) ? exact("the variable " + name, value, valueOf(name, entries)) : value);
        return exact;
    }

    /** Refuses a text into which a framework has put a variable that the JVM has decoded wrongly. */
    public static void requireIntact(String text) {
        if (isSuspect(text)) {
            requireIntact(text, System.getenv(), entries("environ"));
        }
    }

    static void requireIntact(String text, Map<String, String> decoded, List<String> entries) {
        decoded.forEach((name, value) -> {
            String what = "the variable " + name;
            if (text.contains(value)
                    && !exact(what, value, valueOf(name, entries)).equals(value)) {
                throw new IllegalArgumentException(what + " is not ASCII, so Java needs LC_ALL=C.UTF-8 to read it");
            }
        });
    }

    /**
     * Returns the absolute path in a variable that the JVM has decoded wrongly. Empty for any other variable, and if its bytes are
     * unknown.
     */
    public static Optional<Path> misreadPath(String name, String decoded) {
        return isSuspect(decoded) ? misreadPath(name, decoded, entries("environ")) : Optional.empty();
    }

    /** Only a URI can give Java the bytes of a path, whatever the locale is. */
    static Optional<Path> misreadPath(String name, String decoded, List<String> entries) {
        return valueOf(name, entries)
                .filter(text -> text.startsWith("/"))
                .map(text -> text.getBytes(ISO_8859_1))
                .filter(bytes -> charsets().anyMatch(charset -> new String(bytes, charset).equals(decoded)))
                .map(bytes -> HexFormat.of().withPrefix("%").formatHex(bytes).replaceAll("(%2f)+", "/"))
                .map(path -> Path.of(URI.create("file://" + path)));
    }

    private static Optional<String> valueOf(String name, List<String> entries) {
        return entries.stream()
                .filter(entry -> entry.startsWith(name + "="))
                .map(entry -> entry.substring(name.length() + 1))
                .findFirst();
    }

    /** The text may be a secret, so no message repeats it. */
    private static String exact(String what, String decoded, Optional<String> original) {
        if (!isSuspect(decoded)) {
            return decoded;
        }
        // A word from an argument file of the JVM is not on the command line.
        byte[] bytes = original.map(text -> text.getBytes(ISO_8859_1))
                .filter(found -> charsets().anyMatch(charset -> new String(found, charset).equals(decoded)))
                .orElseThrow(() -> new IllegalArgumentException(
                        what + " has bytes that Java could not decode. Write it in UTF-8. " + ADVICE));
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException otherBytes) {
            throw new IllegalArgumentException(what + " is no text in UTF-8. Convert it, as with iconv", otherBytes);
        }
    }

    /** Refuses an argument for another program in which the JVM would put question marks. */
    public static void requirePassable(String argument) {
        Charset charset = Runtime.version().feature() > 17 ? ofLocale() : Charset.defaultCharset();
        if (!isWindows() && !charset.newEncoder().canEncode(argument)) {
            throw new IllegalArgumentException(
                    "Java cannot pass on '" + argument + "' in the encoding " + charset + ". " + ADVICE);
        }
    }

    /** Refuses the name of a local file that the JVM cannot spell, or would look for in another directory. */
    public static void requireReachable(String file) {
        if (!isWindows() && !ofLocale().newEncoder().canEncode(file)) {
            throw new IllegalArgumentException(
                    "Java cannot name the file '" + file + "' in the encoding " + ofLocale() + ". " + ADVICE);
        }
        String here = System.getProperty("user.dir", "");
        if (isSuspect(here) && !PathText.exists(here) && !Path.of(file).isAbsolute()) {
            throw new IllegalArgumentException(
                    "'" + file + "' is in the working directory, whose name Java could not decode. " + ADVICE);
        }
    }

    private static boolean isSuspect(String decoded) {
        return decoded.indexOf(REPLACEMENT) >= 0;
    }

    /** Windows takes text, and no bytes. */
    private static boolean isWindows() {
        return File.separatorChar == '\\';
    }

    /** Java 17 decodes variables with its default, and everything else by the locale. */
    private static Stream<Charset> charsets() {
        return Stream.of(ofLocale(), Charset.defaultCharset());
    }

    private static Charset ofLocale() {
        String name = System.getProperty("sun.jnu.encoding", "UTF-8");
        return Charset.isSupported(name) ? Charset.forName(name) : UTF_8;
    }

    /** Reads texts that each end with a zero, with one character for each byte. Empty on other systems than Linux. */
    private static List<String> entries(String file) {
        try {
            List<String> parts = List.of(
                    Files.readString(Path.of("/proc/self", file), ISO_8859_1).split("\0", -1));
            return parts.subList(0, parts.size() - 1);
        } catch (IOException notOffered) {
            return List.of();
        }
    }
}

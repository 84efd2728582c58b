package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Refuses arguments and variables that the JVM could not decode.
 *
 * <p>The JVM decodes them by the locale, and puts U+FFFD for every byte that does not fit. Without a locale, as under cron, that
 * makes one name out of two. The launcher sets a UTF-8 locale.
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
        for (int i = 0; i < decoded.size(); i++) {
            requireDecoded("argument " + (i + 1), decoded.get(i));
        }
        return decoded;
    }

    /** Returns the variables for {@link io.keplerfs.Credentials#from}. */
    public static Map<String, String> clientVariables() {
        return variables(name -> name.matches(OF_CLIENT));
    }

    /** @param isRead whether a variable must be exact. Those of other programs may hold any bytes. It is asked only in doubt */
    public static Map<String, String> variables(Predicate<String> isRead) {
        return variables(System.getenv(), isRead);
    }

    static Map<String, String> variables(Map<String, String> decoded, Predicate<String> isRead) {
        decoded.forEach((name, value) -> {
            if (isSuspect(value) && isRead.test(name)) {
                requireDecoded("the variable " + name, value);
            }
        });
        return decoded;
    }

    /**
     * Refuses a text that has the mark of undecoded bytes. The text may be a secret, so the message does not repeat it.
     *
     * @param what names the text in the message
     */
    public static void requireDecoded(String what, String text) {
        if (isSuspect(text)) {
            throw new IllegalArgumentException(what + " has bytes that Java could not decode: it is no text in UTF-8, "
                    + "or Java runs without a UTF-8 locale. " + ADVICE);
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

    private static Charset ofLocale() {
        String name = System.getProperty("sun.jnu.encoding", "UTF-8");
        return Charset.isSupported(name) ? Charset.forName(name) : UTF_8;
    }
}

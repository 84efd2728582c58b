package io.keplerfs.text;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the path of a local file. Whatever exists under the very name that was given wins, so a node always finds its data again. */
public final class PathText {
    private static final Pattern HOME = Pattern.compile("(~|\\$HOME|\\$\\{HOME})([/\\\\]+|$)");
    private static final Pattern FOR_A_SHELL = Pattern.compile(
            "^~|^%\\w+%|\\$\\{[\\w.-]+([:?+=][^}]*)?}|\\$\\([A-Z][A-Z0-9_]+\\)|\\{\\{[^{}]+}}|(^|/)\\$[A-Z][A-Z_]+(/|$)|^[\"'][^\"']*$");

    /** An access key, a PEM block, JSON, or a long word of base64 or hex. */
    private static final Pattern PASTED = Pattern.compile(
            "kfs_[^_/]+_|-----BEGIN|\\{\\s*\"|[A-Za-z0-9+/]{20}=|^(?!/)[A-Za-z0-9+/]{32,}$|[A-Za-z0-9+]{32}$");

    private PathText() {}

    /** Reads a setting, which no shell may have seen. It drops quotes, blanks and a comment, and replaces {@code ~}. */
    public static Path setting(String text) {
        if (exists(text)) {
            return Path.of(text);
        }
        String name = Words.clean(text.replaceFirst("\\s#\\s.*", ""));
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the path is empty");
        } else if (!exists(name)
                && FOR_A_SHELL.matcher(name.replaceFirst("^" + HOME, "/")).find()) {
            throw new IllegalArgumentException("the path has a variable, a ~ or a quote that no shell has replaced."
                    + " Write the whole path. If this is its real name, create it first");
        }
        return argument(name);
    }

    /** Reads a name that is exact but for a leading {@code ~}, which a shell leaves alone in {@code --to=~/backup}. */
    public static Path argument(String text) {
        Matcher home = HOME.matcher(text);
        String name = home.lookingAt() && !exists(text) ? home() + "/" + text.substring(home.end()) : text;
        SystemText.requireReachable(name);
        return Path.of(name);
    }

    /** Whether something has exactly this name. */
    public static boolean exists(String text) {
        try {
            return !text.isEmpty() && Files.exists(Path.of(text), LinkOption.NOFOLLOW_LINKS);
        } catch (InvalidPathException noName) {
            return false;
        }
    }

    /** Whether a secret may stand in the place of a path. This is a guess, so it may decide only what a message shows. */
    public static boolean mayBeSecret(String text) {
        return PASTED.matcher(text).find() && !exists(text);
    }

    private static String home() {
        String home = SystemText.variables("HOME"::equals).getOrDefault("HOME", "");
        String known = home.isEmpty() ? System.getProperty("user.home", "") : home;
        SystemText.requireReachable(known);
        if (!Path.of(known).isAbsolute()) {
            throw new IllegalArgumentException("~ stands for the home directory, and this user has none");
        }
        return known;
    }
}

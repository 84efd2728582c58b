package io.keplerfs.folder;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Refuses globs that would match other files than their writer means. An exclude that matches nothing lets a removal delete all.
 * Check what people have typed with it, because a {@link NameFilter} takes every valid glob.
 *
 * <p>Each method throws an {@link IllegalArgumentException} that says how to write the glob, and calls its origin {@code option}.
 */
public final class GlobArguments {
    /** The parts of a glob in which a comma has a clear meaning: an escape, brackets and braces. */
    private static final Pattern ENCLOSED =
            Pattern.compile("(?s)\\\\.|\\[[!^]?\\]?(\\[:\\w+:\\]|[^\\]])*\\]|\\{[^}]*\\}");

    /** cmd.exe keeps single quotes, and an exec line or a text editor passes on the others. */
    private static final Pattern QUOTED = Pattern.compile("(?s)['\"\u2018\u201c].*['\"\u2019\u201d] *");

    private static final Pattern UNEXPANDED = Pattern.compile("\\$\\{\\w+}|(^|/)%[A-Za-z_]\\w{2,}%(/|$)|^~/.");

    private GlobArguments() {}

    /** Refuses what a shell should have removed or replaced. A comma may part two globs or belong to a name. */
    public static void refuseSlips(String option, List<String> globs) {
        for (String line : globs) {
            String glob = GlobTokens.ofLine(line);
            if (QUOTED.matcher(glob).matches()) {
                throw new IllegalArgumentException(option + " " + glob + " has arrived with its quotes. In cmd.exe,"
                        + " use double quotes. For a quote in a name, write [" + glob.charAt(0) + "]");
            } else if (UNEXPANDED.matcher(glob).find()) {
                throw new IllegalArgumentException(option + " '" + glob + "' has a variable or a ~ that no shell has"
                        + " replaced. For such a name, write [$], [%] or [~]");
            } else if (ENCLOSED.matcher(glob).replaceAll("").contains(",")) {
                throw new IllegalArgumentException(option + " '" + glob + "' has a comma. Repeat " + option
                        + " for each glob. For a comma in a name, write [,]");
            }
        }
    }

    /** Refuses a glob that begins with the name of the folder in which it applies, with or without the bucket. */
    public static void refuseOwnPath(String option, List<String> globs, String bucket, String folder) {
        String prefix = folder.isEmpty() || folder.endsWith("/") ? folder : folder + "/";
        String path = bucket + "/" + prefix;
        refuseStarts(option, globs, List.of(path, prefix, "kepler://" + path, "s3://" + path));
    }

    /** Refuses a glob that begins with the path of the directory in which it applies. */
    public static void refuseOwnPath(String option, List<String> globs, Path directory) {
        String given = withSlashes(directory.normalize());
        refuseStarts(
                option,
                globs,
                List.of(
                        given,
                        "./" + given,
                        withSlashes(directory.toAbsolutePath().normalize())));
    }

    private static String withSlashes(Path directory) {
        return directory.toString().replace(File.separatorChar, '/') + "/";
    }

    private static void refuseStarts(String option, List<String> globs, List<String> starts) {
        for (String line : globs) {
            String given = GlobTokens.ofLine(line);
            String not = given.startsWith("!") ? "!" : "";
            String glob = given.substring(not.length());
            for (String start : starts) {
                if (!start.matches("[./]*") && glob.startsWith(start) && glob.length() > start.length()) {
                    String literal = glob.startsWith("/") ? "." + glob : "/" + glob.replaceFirst("^\\./", "");
                    throw new IllegalArgumentException(option + " '" + given + "' begins with " + start
                            + ", but a glob applies inside that folder. Write '" + not + "/"
                            + glob.substring(start.length())
                            + "'. If the folder has this whole path inside it, write '" + not + literal + "'");
                }
            }
        }
    }
}

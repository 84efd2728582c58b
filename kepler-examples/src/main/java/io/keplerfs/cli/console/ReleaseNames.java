package io.keplerfs.cli.console;

import io.keplerfs.text.ReleaseName;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the name of a release from what its build calls itself, such as {@code 0.1.0-SNAPSHOT+8795f032}. A build from a tag has the name as its
 * version. A build from a clone has only the commit.
 */
public final class ReleaseNames {
    /** The releases of {@code .ci/releases}, by the first digits of their commits. A test compares the two. */
    private static final Map<String, String> BY_COMMIT = Map.of(
            "eb7be69e", "0.1.0-M1",
            "ded580ac", "0.1.0-M2",
            "9536aa84", "0.1.0-M3",
            "c786ab62", "0.1.0-M4",
            "161394af", "0.1.0-M5",
            "8795f032", "0.1.0-M6",
            "35c07748", "0.1.0-M7",
            "849b634c", "0.1.0-M8");

    /** The release that this code leads to. */
    private static final String NEXT = "0.1.0-M9";

    private ReleaseNames() {}

    /** Empty for a build between two releases. */
    public static Optional<String> of(String build) {
        int plus = build.indexOf('+');
        String version = plus < 0 ? build : build.substring(0, plus);
        return version.contains(".") && !version.endsWith("-SNAPSHOT")
                ? Optional.of(version)
                : Optional.ofNullable(BY_COMMIT.get(build.substring(plus + 1)));
    }

    /** Returns the build for people: with its name in brackets, unless that is its version or is unknown. */
    public static String describe(String build) {
        return of(build)
                .or(() -> build.equals(ReleaseName.read()) ? Optional.of("snapshot of " + NEXT) : Optional.empty())
                .filter(name -> !build.startsWith(name))
                .map(name -> build + " (" + name + ")")
                .orElse(build);
    }
}

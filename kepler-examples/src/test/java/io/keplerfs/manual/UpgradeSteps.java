package io.keplerfs.manual;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The names that stand as code in the bold titles of the bullets below "### Upgrade steps", in the part of the changelog that is newer
 * than the last release. The rest of a step does not count, because it names what to use instead.
 */
record UpgradeSteps(Set<String> names) {
    private static final Pattern SECTION = Pattern.compile("(?ms)^### Upgrade steps$(.*?)(?=^##+ |\\z)");
    private static final Pattern TITLE = Pattern.compile("(?m)^- \\*\\*(.*?)\\*\\*");
    private static final Pattern CODE = Pattern.compile("`([^`\n]+)`");

    static UpgradeSteps since(String release, String changelog) {
        String[] parts = changelog.split("(?m)^## " + Pattern.quote(release) + "$", -1);
        if (parts.length != 2) {
            throw new AssertionError("CHANGELOG.md needs one heading '## " + release + "'");
        }
        return new UpgradeSteps(SECTION.matcher(parts[0])
                .results()
                .flatMap(section -> TITLE.matcher(section.group(1)).results())
                .flatMap(title -> CODE.matcher(title.group(1)).results())
                .map(code -> code.group(1))
                .collect(Collectors.toSet()));
    }

    /**
     * Describes the breaks that no step names.
     *
     * @param breaks what is wrong, by the name of the sample, flag, variable and so on
     */
    List<String> unexcused(Map<String, String> breaks) {
        return breaks.entrySet().stream()
                .filter(one -> !names.contains(one.getKey()))
                .map(one -> "`" + one.getKey() + "`: " + one.getValue())
                .toList();
    }
}

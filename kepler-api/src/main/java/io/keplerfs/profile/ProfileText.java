package io.keplerfs.profile;

import io.keplerfs.Credentials;
import io.keplerfs.text.PathText;
import io.keplerfs.text.Words;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and edits the lines of a file of profiles. Any line may hold a secret, so messages give its number and not its text.
 *
 * <pre>
 * [prod]
 * url = https://a.example:3000,https://b.example:3000
 * key = kfs_ID_SECRET
 * ca-file = prod.pem
 * </pre>
 */
record ProfileText(Path file, List<String> lines) {
    private static final Pattern HEADING = Pattern.compile("\\[\\s*(?:(?i:profile)\\s+)?([^]]*)]\\s*([#;].*)?");
    private static final Pattern ENTRY = Pattern.compile("([\\w.-]+)\\s*[=:](.*)");
    private static final Pattern COMMENT = Pattern.compile("(^|\\s);.*");
    private static final Pattern COMMENT_AFTER_URL =
            Pattern.compile("(^|\\s);(?!\\s*((?i:https?)://|[^\\s;]+:[0-9]+/?([\\s,;]|$))).*");
    private static final String URL = "url";
    private static final String KEY = "key";
    private static final String CA_FILE = "ca-file";

    /** The lines of one profile: from its heading up to, but without, {@code end}. Comments after its last entry belong to the next. */
    private record Section(Profile profile, int start, int end) {}

    List<Profile> profiles() {
        return sections().stream().map(Section::profile).toList();
    }

    /** Replaces the entries of this profile, or adds it. All comment lines stay. */
    List<String> with(Profile profile) {
        List<String> entries = new ArrayList<>(List.of(URL + " = " + profile.urls()));
        if (!profile.credentials().bearerToken().isEmpty()) {
            entries.add(KEY + " = " + profile.credentials().bearerToken());
        }
        profile.credentials().caFile().ifPresent(path -> entries.add(CA_FILE + " = " + path.toAbsolutePath()));
        List<String> edited = new ArrayList<>(lines);
        Optional<Section> present = section(profile.name());
        if (present.isPresent()) {
            List<String> body =
                    edited.subList(present.get().start() + 1, present.get().end());
            body.removeIf(line -> !isComment(line));
            body.addAll(entries);
        } else {
            if (!edited.isEmpty() && !edited.get(edited.size() - 1).isBlank()) {
                edited.add("");
            }
            edited.add("[" + profile.name() + "]");
            edited.addAll(entries);
        }
        return edited;
    }

    List<String> without(String name) {
        List<String> edited = new ArrayList<>(lines);
        section(name)
                .ifPresent(section ->
                        edited.subList(section.start(), section.end()).clear());
        return edited;
    }

    private Optional<Section> section(String name) {
        return sections().stream()
                .filter(section -> section.profile().name().equals(name))
                .findFirst();
    }

    private List<Section> sections() {
        List<Section> sections = new ArrayList<>();
        for (int at = 0; at < lines.size(); at++) {
            if (!isComment(lines.get(at))) {
                Section next = sectionAt(at);
                if (sections.stream()
                        .anyMatch(seen ->
                                seen.profile().name().equals(next.profile().name()))) {
                    throw new IllegalArgumentException(place(at) + ": an earlier profile has this name");
                }
                sections.add(next);
                at = next.end() - 1;
            }
        }
        return sections;
    }

    private Section sectionAt(int start) {
        Matcher heading = HEADING.matcher(Words.trim(lines.get(start)));
        if (!heading.matches()) {
            throw new IllegalArgumentException(place(start) + ": a heading such as [default] is needed");
        }
        Map<String, String> entries = new HashMap<>();
        int end = start + 1;
        for (int at = end; at < lines.size() && !Words.trim(lines.get(at)).startsWith("["); at++) {
            if (!isComment(lines.get(at))) {
                addEntry(at, entries);
                end = at + 1;
            }
        }
        return new Section(Words.named(place(start), () -> profile(heading.group(1), entries)), start, end);
    }

    private void addEntry(int at, Map<String, String> entries) {
        Matcher entry = ENTRY.matcher(Words.trim(lines.get(at)));
        String word = entry.matches() ? Words.keyword(entry.group(1)).replaceAll("^kepler|[._-]", "") : "";
        String name = switch (word) {
            case "url", "urls" -> URL;
            case "key", "accesskey" -> KEY;
            case "cafile" -> CA_FILE;
            default -> throw new IllegalArgumentException(place(at) + ": 'url =', 'key =' or 'ca-file =' is needed");
        };
        if (entries.put(name, withoutComment(name, Words.trim(entry.group(2)))) != null) {
            throw new IllegalArgumentException(place(at) + ": the profile has its " + name + " in an earlier line");
        }
    }

    /** As in INI files, a semicolon after whitespace begins a comment. Before whole addresses it separates them, and a path may have one. */
    private String withoutComment(String name, String value) {
        if (name.equals(CA_FILE) && (PathText.exists(file.getParent() + "/" + value) || PathText.exists(value))) {
            return value;
        }
        return (name.equals(URL) ? COMMENT_AFTER_URL : COMMENT).matcher(value).replaceFirst("");
    }

    private Profile profile(String name, Map<String, String> entries) {
        String urls = Words.bare(entries.getOrDefault(URL, ""));
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("this profile needs a line 'url = http://HOST:3000'");
        }
        Optional<Path> caFile = Optional.ofNullable(entries.get(CA_FILE))
                .filter(text -> !Words.clean(text).isEmpty())
                .map(text -> file.resolveSibling(Words.named(CA_FILE, () -> caFile(text))));
        return new Profile(name, urls, new Credentials(Words.bare(entries.getOrDefault(KEY, "")), caFile));
    }

    /** The refusal of a path repeats it, and must not show an access key that stands in the wrong line. */
    private static Path caFile(String text) {
        try {
            return PathText.setting(text);
        } catch (IllegalArgumentException refused) {
            throw text.contains("kfs_")
                    ? new IllegalArgumentException("this looks like an access key. It needs the path of a PEM file")
                    : refused;
        }
    }

    private static boolean isComment(String line) {
        String text = Words.trim(line);
        return text.isEmpty() || text.startsWith("#") || text.startsWith(";");
    }

    private String place(int at) {
        return file + ", line " + (at + 1);
    }
}

package io.keplerfs.profile;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.text.Description;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SystemText;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import io.keplerfs.work.PrivateAcl;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A file with named connections, which {@code kepler profile set} writes. Each call reads the file anew. A missing file has no profiles.
 * Thread-safe. See docs/reference/commands.md#profiles.
 *
 * <pre>{@code
 * KeplerCluster cluster = Profiles.ofUser(variables).get("prod").connect(); // usually System.getenv()
 * }</pre>
 *
 * <p>Calls throw an {@link IllegalArgumentException} if a line is malformed, or if other users have access to a file with a key. No message
 * contains a key.
 */
public final class Profiles {
    /** The profile for callers that name none. */
    public static final String DEFAULT = "default";

    /** A JVM cannot wait for a lock on a file that one of its own threads holds. */
    private static final Object EDITING = new Object();

    private final Path file;

    private Profiles(Path file) {
        this.file = file.toAbsolutePath();
    }

    /** The profiles in this file. */
    public static Profiles in(Path file) {
        return new Profiles(file);
    }

    /**
     * The file that {@code KEPLER_PROFILES_FILE} names, else {@code kepler/profiles} in {@code XDG_CONFIG_HOME}, {@code APPDATA} or {@code
     * $HOME/.config}.
     *
     * @param variables usually {@link System#getenv()}
     * @throws IllegalArgumentException if none of these is set
     */
    public static Profiles ofUser(Map<String, String> variables) {
        return locate(variables)
                .orElseThrow(() -> new IllegalArgumentException(
                        "profiles need a home directory. Set HOME, or name their file in KEPLER_PROFILES_FILE"));
    }

    private static Optional<Profiles> locate(Map<String, String> variables) {
        String named = variables.getOrDefault("KEPLER_PROFILES_FILE", "");
        if (!Words.clean(named).isEmpty()) {
            return Optional.of(in(Words.named("KEPLER_PROFILES_FILE", () -> PathText.setting(named))));
        }
        return directory(variables, "XDG_CONFIG_HOME")
                .or(() -> directory(variables, "APPDATA"))
                .or(() -> directory(variables, "HOME").map(home -> home.resolve(".config")))
                .map(config -> in(config.resolve("kepler").resolve("profiles")));
    }

    /** The XDG Base Directory Specification says to ignore a relative path. */
    private static Optional<Path> directory(Map<String, String> variables, String name) {
        String given = variables.getOrDefault(name, "");
        SystemText.requireDecoded("the variable " + name, given);
        String text = Words.clean(given);
        try {
            return Optional.of(PathText.argument(text)).filter(Path::isAbsolute);
        } catch (IllegalArgumentException noPath) {
            if (text.startsWith("/")) {
                throw new IllegalArgumentException(name + ": " + noPath.getMessage(), noPath);
            }
            return Optional.empty();
        }
    }

    /**
     * Returns the profile that {@code KEPLER_PROFILE} names. Else it returns the profile {@value #DEFAULT} if there is one, unless a variable
     * gives an address or a key.
     *
     * @throws IllegalArgumentException if the named profile is missing, or if {@code KEPLER_URL} has an address that it lacks.
     *     Also if one of the two is empty, and the call could go to another cluster for that
     */
    public static Optional<Profile> chosenBy(Map<String, String> variables) throws IOException {
        Function<String, String> value = name -> Words.bare(variables.getOrDefault(name, ""));
        if (!value.apply("KEPLER_PROFILE").isEmpty()) {
            Profile profile = ofUser(variables).get(value.apply("KEPLER_PROFILE"));
            String urls = value.apply("KEPLER_URL");
            return Optional.of(
                    urls.isEmpty()
                            ? profile
                            : Words.named("KEPLER_PROFILE and KEPLER_URL are both set", () -> profile.through(urls)));
        }
        // An empty KEPLER_KEY is the mistake of a script, which must not get the rights of a profile.
        boolean variablesDecide = variables.containsKey("KEPLER_KEY")
                || Stream.of(
                                "KEPLER_URL",
                                "KEPLER_KEY_FILE",
                                "CLUSTER_SECRET",
                                "CLUSTER_SECRET_FILE",
                                "BIND_HOST",
                                "HTTP_PORT")
                        .anyMatch(name ->
                                !Words.clean(variables.getOrDefault(name, "")).isEmpty());
        Optional<Profiles> profiles =
                variablesDecide ? Optional.empty() : locate(variables).filter(found -> Files.exists(found.file));
        Optional<Profile> fallback = profiles.isPresent() ? profiles.get().find(DEFAULT) : Optional.empty();
        if (profiles.isPresent() && variables.containsKey("KEPLER_PROFILE")) {
            throw new IllegalArgumentException(
                    "KEPLER_PROFILE is set but empty. Name a profile, or unset it to call the default cluster");
        } else if (fallback.isPresent() && variables.containsKey("KEPLER_URL")) {
            throw new IllegalArgumentException(
                    "KEPLER_URL is set but empty. Give an address, or unset it to use the profile " + DEFAULT);
        }
        return fallback;
    }

    /** The absolute path of the file, which need not exist. */
    public Path file() {
        return file;
    }

    /** All profiles, in the order of the file. */
    public List<Profile> list() throws IOException {
        List<Profile> profiles = read().profiles();
        boolean hasKey = profiles.stream()
                .anyMatch(profile -> !profile.credentials().bearerToken().isEmpty());
        if (hasKey && TextFile.isOpenToOthers(file)) {
            throw new IllegalArgumentException(
                    "other users have access to the keys in " + file + ". Run: chmod 600 " + file);
        }
        return profiles;
    }

    /** Empty if no profile has this name. */
    public Optional<Profile> find(String name) throws IOException {
        String wanted = Profile.nameOf(name);
        return list().stream().filter(profile -> profile.name().equals(wanted)).findFirst();
    }

    /** @throws IllegalArgumentException if no profile has this name */
    public Profile get(String name) throws IOException {
        Optional<Profile> found = find(name);
        if (found.isEmpty()) {
            List<String> names = list().stream().map(Profile::name).toList();
            throw new IllegalArgumentException(file + " has no profile " + Profile.nameOf(name) + ". "
                    + (names.isEmpty() ? "'kepler profile set' adds one" : "It has " + String.join(", ", names)));
        }
        return found.get();
    }

    /** Adds or replaces a profile. The file changes as a whole, keeps its comment lines, and only its owner can read it. */
    public void set(Profile profile) throws IOException {
        edit(text -> {
            List<String> lines = text.with(profile);
            Profile meant = new Profile(
                    profile.name(),
                    profile.urls(),
                    profile.credentials()
                            .caFile()
                            .map(path -> profile.credentials().trusting(path.toAbsolutePath()))
                            .orElse(profile.credentials()));
            if (!new ProfileText(file, String.join("\n", lines).lines().toList())
                    .profiles()
                    .contains(meant)) {
                throw new IllegalArgumentException(
                        "the key or the path of the CA file does not fit into a line of " + file);
            }
            return lines;
        });
    }

    /** @throws IllegalArgumentException if no profile has this name */
    public void remove(String name) throws IOException {
        String present = get(name).name();
        edit(text -> text.without(present));
    }

    private ProfileText read() throws IOException {
        try {
            return new ProfileText(file, TextFile.read(file).lines().toList());
        } catch (NoSuchFileException none) {
            return new ProfileText(file, List.of());
        } catch (FileSystemException namesTheFile) {
            throw namesTheFile;
        } catch (IOException unreadable) {
            throw new IOException(file + " cannot be read: " + unreadable.getMessage(), unreadable);
        }
    }

    private void edit(Function<ProfileText, List<String>> change) throws IOException {
        // A link stays a link, for people who keep such files in one place.
        Path target = Files.exists(file) ? file.toRealPath() : file;
        Path directory = Objects.requireNonNull(target.getParent());
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
        }
        synchronized (EDITING) {
            try (FileChannel lock =
                    FileChannel.open(directory.resolve(target.getFileName() + ".lock"), CREATE, WRITE)) {
                lock.lock();
                List<String> lines = change.apply(read());
                Path next = PrivateAcl.createTempFile(directory, "profiles");
                try {
                    Files.write(next, lines, UTF_8, WRITE, SYNC);
                    Files.move(next, target, StandardCopyOption.ATOMIC_MOVE);
                } finally {
                    Files.deleteIfExists(next);
                }
            }
        }
    }

    @Override
    public String toString() {
        return new Description("Profiles").with("file", file).toString();
    }
}

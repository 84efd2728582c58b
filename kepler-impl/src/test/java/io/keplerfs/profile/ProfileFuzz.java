package io.keplerfs.profile;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Credentials;
import io.keplerfs.fuzz.Parsers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Takes the input for a file of profiles, and edits it. */
public final class ProfileFuzz {
    private static final Path FILE =
            Path.of("target", "no-such-folder", "profiles").toAbsolutePath();
    private static final Credentials KEY = Credentials.of("id", "s3cr3t");
    private static final Profile ADDED = new Profile("prod", "https://a.example:3000", KEY);

    private ProfileFuzz() {}

    public static void check(byte[] input) {
        ProfileText text =
                new ProfileText(FILE, new String(input, UTF_8).lines().toList());
        List<Profile> profiles;
        try {
            profiles = text.profiles();
        } catch (IllegalArgumentException refused) {
            String message = String.valueOf(refused.getMessage());
            require(message.startsWith(FILE + ", line "), "a refusal names its line: " + message);
            require(!message.contains(KEY.bearerToken()), "no message has a key: " + message);
            return;
        }
        List<Profile> others = profiles.stream()
                .filter(profile -> !profile.name().equals(ADDED.name()))
                .toList();
        require(
                new ProfileText(FILE, text.without(ADDED.name())).profiles().equals(others),
                "a removal takes one profile");

        List<String> edited = text.with(ADDED);
        List<Profile> after = new ArrayList<>(new ProfileText(FILE, edited).profiles());
        require(after.remove(ADDED) && after.equals(others), "an edit changes one profile");
        require(comments(edited).equals(comments(text.lines())), "an edit keeps the comments");
    }

    private static List<String> comments(List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith("#") || line.startsWith(";"))
                .toList();
    }

    public static List<byte[]> seeds() {
        Profile other = new Profile(
                "default", "http://127.0.0.1:3000,http://[::1]:3001", KEY.trusting(FILE.resolveSibling("ca.pem")));
        ProfileText first = new ProfileText(FILE, new ProfileText(FILE, List.of("# mine")).with(other));
        return Parsers.utf8(
                String.join("\n", first.with(ADDED)),
                "[Profile Prod] ; one\r\nKEPLER_URL: \"a.example:3000 ; b.example:3000\" ; two\r\n; three\r\naccess-key='"
                        + KEY.bearerToken() + "'\r\nca_file = ~/ca.pem ; four\r\n");
    }
}

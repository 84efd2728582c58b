package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Credentials;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Keeps named connections: {@code kepler profile}. */
@Command(
        name = "profile",
        description = {
            "Keeps the address and the key of a cluster under a name, in a file that only you can read.",
            "Commands take it with --profile or KEPLER_PROFILE. The profile 'default' needs neither."
        },
        footer = {
            "",
            "Examples:",
            "  kepler profile set prod --url https://files.example:3000 --key-stdin < key.txt",
            "  kepler --profile prod ls"
        })
public final class ProfileCommand extends Subcommand {

    @Command(name = "list", aliases = "ls", description = "Shows all profiles, or one.")
    void list(@Mixin Name given) throws IOException {
        Optional<String> name = given.checked();
        Output output = output();
        output.note("Profiles in " + profiles().file());
        (name.isPresent() ? List.of(profiles().get(name.get())) : profiles().list())
                .forEach(profile -> print(profile, output));
    }

    @Command(name = "set", description = "Creates or changes a profile. Without a name, that is 'default'.")
    void set(@Mixin Name given, @Mixin Change change) throws IOException {
        String name = given.checked().orElse(Profiles.DEFAULT);
        Profile profile = change.applyTo(name, environment(), profiles().find(name));
        profiles().set(profile);
        Output output = output();
        output.note("Saved in " + profiles().file());
        print(profile, output);
    }

    @Command(name = "remove", aliases = "rm", description = "Removes a profile.")
    void remove(@Mixin Name given) throws IOException {
        require(given.checked().isPresent(), "'remove' needs the name of a profile");
        profiles().remove(given.checked().orElseThrow());
        output().note("Removed from " + profiles().file());
    }

    private Profiles profiles() {
        return Profiles.ofUser(environment().variables());
    }

    /** Also takes what people add out of habit, because picocli would repeat it in its error. */
    static final class Name {
        @Parameters(index = "0", arity = "0..1", paramLabel = "NAME", description = "The profile.")
        private Optional<String> name = Optional.empty();

        @Parameters(index = "1..*", hidden = true)
        private List<String> surplus = new ArrayList<>();

        @Option(names = "--key", hidden = true)
        private Optional<String> visibleKey = Optional.empty();

        Optional<String> checked() {
            require(
                    surplus.isEmpty() && visibleKey.isEmpty(),
                    "give the address with --url, and the key with --key-stdin, because other users can see a command line");
            return name;
        }
    }

    static final class Change {
        @Option(names = "--url", paramLabel = "URL[,URL...]", description = "HTTP addresses of one or more nodes.")
        private Optional<String> url = Optional.empty();

        @Option(names = "--key-stdin", description = "Read the access key from standard input.")
        private boolean readKey;

        @Option(names = "--no-key", description = "Send no key.")
        private boolean noKey;

        @Option(names = "--ca-file", paramLabel = "FILE", description = "The PEM file of a private CA. '' removes it.")
        private Optional<Path> caFile = Optional.empty();

        /** What the options do not name stays. */
        Profile applyTo(String name, CommandEnvironment environment, Optional<Profile> old) throws IOException {
            require(!(readKey && noKey), "give --key-stdin or --no-key, not both");
            String urls = url.or(() -> old.map(Profile::urls)).orElse("");
            require(!Words.clean(urls).isEmpty(), "a profile needs --url");
            Credentials kept = old.map(Profile::credentials).orElse(Credentials.NONE);
            require(
                    readKey
                            || noKey
                            || kept.bearerToken().isEmpty()
                            || old.orElseThrow().hasAnyOf(urls),
                    "the key of this profile is for other addresses. Add --key-stdin or --no-key");
            Optional<Path> trusted = caFile.isEmpty()
                    ? kept.caFile()
                    : caFile.filter(path -> !path.toString().isEmpty()).map(Path::toAbsolutePath);
            require(caFile.isEmpty() || trusted.map(FileKinds::isFile).orElse(true), "--ca-file names no file");
            String key = readKey ? environment.readSecret() : noKey ? "" : kept.bearerToken();
            Credentials credentials = new Credentials(key, trusted);
            require(
                    !readKey || credentials.bearerToken().matches("kfs_[^_]+_.+"),
                    "standard input has no access key. A key has the form kfs_ID_SECRET, as 'kepler access new' prints it");
            return new Profile(name, urls, credentials);
        }
    }

    private static void print(Profile profile, Output output) {
        boolean hasKey = !profile.credentials().bearerToken().isEmpty();
        Optional<String> trusted = profile.credentials().caFile().map(Path::toString);
        JsonObject json = BucketsCommand.named("name", profile.name());
        json.addProperty("url", profile.urls());
        json.addProperty("hasKey", hasKey);
        trusted.ifPresent(path -> json.addProperty("caFile", path));
        String line =
                String.format("%-12s  %s  %s", profile.name(), profile.urls(), hasKey ? "with a key" : "without a key");
        output.result(
                () -> Visible.name(
                        line + trusted.map(path -> ", trusts " + path).orElse("")),
                () -> json);
    }
}

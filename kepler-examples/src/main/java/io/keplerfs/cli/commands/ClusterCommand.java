package io.keplerfs.cli.commands;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import io.keplerfs.settings.Setting;
import io.keplerfs.settings.Settings;
import io.keplerfs.text.HostText;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Connects a command, or each of its actions, to a running cluster. */
public abstract class ClusterCommand extends Subcommand {
    static final String URL_VARIABLE = "KEPLER_URL";
    static final String DEFAULT_NODE =
            "KEPLER_URL, else the node that BIND_HOST and HTTP_PORT name, else http://127.0.0.1:3000";

    @Option(
            names = "--url",
            paramLabel = "URL[,URL...]",
            scope = ScopeType.INHERIT,
            description = "HTTP addresses of one or more nodes. If one is unreachable, the next is tried. "
                    + "The key is KEPLER_KEY, else the root key of CLUSTER_SECRET. "
                    + "For https, KEPLER_CA_FILE names the PEM file of a private CA. "
                    + "Default: " + DEFAULT_NODE + ".")
    private Optional<String> urlOption = Optional.empty();

    private String url = "";

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "Take address and key from this profile, see 'kepler profile'. Default: KEPLER_PROFILE, "
                    + "else the profile 'default' unless --url or a variable gives an address or a key.")
    private Optional<String> profileName = Optional.empty();

    /** What an action does with the cluster. */
    protected interface Call {
        void run(KeplerCluster cluster) throws IOException;
    }

    /** Runs an action that succeeds unless it throws, and returns the exit code. */
    protected int connected(Call call) throws IOException {
        return exitCodeOf(cluster -> {
            call.run(cluster);
            return ExitCode.OK.code();
        });
    }

    /** A call that chooses its exit code. */
    protected interface CallWithCode {
        int run(KeplerCluster cluster) throws IOException;
    }

    protected int exitCodeOf(CallWithCode call) throws IOException {
        Optional<Profile> profile = chooseProfile();
        CommandEnvironment.Connector connector = environment().connector();
        try (KeplerCluster cluster =
                profile.isPresent() ? connector.connect(profile.get()) : connector.connect(urls(url, environment()))) {
            return call.run(cluster);
        } catch (Output.ReaderGoneException enough) {
            return ExitCode.OK.code();
        }
    }

    /** Flags come before variables. */
    private Optional<Profile> chooseProfile() throws IOException {
        url = urlOption.orElse("");
        if (urlOption.map(Words::clean).filter(String::isEmpty).isPresent() && profileName.isEmpty()) {
            throw new IllegalArgumentException(
                    "--url is empty, perhaps because a variable is not set. Give an address, or leave it out");
        } else if (profileName.isPresent()) {
            Profile named = Profiles.ofUser(environment().variables()).get(profileName.get());
            return Optional.of(url.isBlank() ? named : named.through(url));
        }
        return url.isBlank() ? Profiles.chosenBy(environment().variables()) : Optional.empty();
    }

    /** Whether the command can ask for what only one node can answer. */
    public boolean namesOneNode() throws IOException {
        return HostText.urls(chooseProfile().map(Profile::urls).orElseGet(() -> urls(url, environment())))
                        .size()
                == 1;
    }

    /** Returns the option if it is given, else the variable, else the address of the node with the same environment. */
    static String urls(String option, CommandEnvironment environment) {
        String variable = environment.variables().getOrDefault(URL_VARIABLE, "");
        return !option.isBlank()
                ? option
                : !Words.clean(variable).isEmpty() ? variable : urlOfNode(environment.variables());
    }

    /** The address on which {@code kepler node} listens with these variables. */
    private static String urlOfNode(Map<String, String> variables) {
        String host = read(Settings.BIND_HOST, variables);
        boolean hasTls = Stream.of("HTTP_TLS_CERT", "HTTP_TLS_CERT_FILE")
                .anyMatch(name -> !Words.clean(variables.getOrDefault(name, "")).isEmpty());
        boolean everywhere = host.equals("0.0.0.0") || host.equals("::");
        return (hasTls ? "https://" : "http://") + (everywhere ? "127.0.0.1" : HostText.bracketed(host)) + ":"
                + read(Settings.HTTP_PORT, variables);
    }

    private static <T> T read(Setting<T> setting, Map<String, String> variables) {
        String text = variables.getOrDefault(setting.variable(), "");
        Map<Setting<?>, Object> values = new HashMap<>();
        return Words.named(setting.variable(), () -> {
            if (!Words.clean(text).isEmpty()) {
                setting.set(values, setting.kind().reader().apply(text));
            }
            return setting.get(values);
        });
    }

    /** Waits a second before the command asks for the progress of the cluster again. */
    public static void pause() throws InterruptedIOException {
        try {
            TimeUnit.SECONDS.sleep(1);
        } catch (InterruptedException interrupted) {
            throw interruption();
        }
    }

    /** The failure of a command whose wait was interrupted. The thread stays interrupted. */
    protected static InterruptedIOException interruption() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted. The cluster continues without this command");
    }
}

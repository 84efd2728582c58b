package io.keplerfs.cli.commands;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.OutputOptions;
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
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs a command with a connection to a running cluster. */
public abstract class ClientCommand implements Callable<Integer> {
    static final String URL_VARIABLE = "KEPLER_URL";
    static final String DEFAULT_NODE =
            "KEPLER_URL, else the node that BIND_HOST and HTTP_PORT name, else http://127.0.0.1:3000";

    @Option(
            names = "--url",
            paramLabel = "URL[,URL...]",
            description = "HTTP addresses of one or more nodes. If one is unreachable, the next is tried. "
                    + "The key is KEPLER_KEY, else the root key of CLUSTER_SECRET. "
                    + "For https, KEPLER_CA_FILE names the PEM file of a private CA. "
                    + "Default: " + DEFAULT_NODE + ".")
    private Optional<String> urlOption = Optional.empty();

    private String url = "";

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description = "Take address and key from this profile, see 'kepler profile'. Default: KEPLER_PROFILE, "
                    + "else the profile 'default' unless --url or a variable gives an address or a key.")
    private Optional<String> profileName = Optional.empty();

    private Optional<Profile> profile = Optional.empty();

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    private final CommandEnvironment environment;

    public ClientCommand(CommandEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        profile = chooseProfile();
        check();
        CommandEnvironment.Connector connector = environment.connector();
        try (KeplerCluster cluster =
                profile.isPresent() ? connector.connect(profile.get()) : connector.connect(urls(url, environment))) {
            return runToCode(cluster, output());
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
            Profile named = Profiles.ofUser(environment.variables()).get(profileName.get());
            return Optional.of(url.isBlank() ? named : named.through(url));
        }
        return url.isBlank() ? Profiles.chosenBy(environment.variables()) : Optional.empty();
    }

    /** Checks options and local files before connecting. Throws an IllegalArgumentException or IOException. */
    public void check() throws IOException {}

    /**
     * Runs the command and returns its exit code. Overridden by {@link LockCommand}, which returns the code of
     * another process.
     */
    int runToCode(KeplerCluster cluster, Output output) throws IOException {
        return run(cluster, output).code();
    }

    public abstract ExitCode run(KeplerCluster cluster, Output output) throws IOException;

    /** Whether the command can ask for what only one node can answer. */
    public boolean namesOneNode() {
        return HostText.urls(profile.map(Profile::urls).orElseGet(() -> urls(url, environment)))
                        .size()
                == 1;
    }

    public Output output() {
        return outputOptions.on(environment);
    }

    public CommandEnvironment environment() {
        return environment;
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
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted. The cluster continues without this command");
        }
    }
}

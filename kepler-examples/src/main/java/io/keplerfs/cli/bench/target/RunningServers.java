package io.keplerfs.cli.bench.target;

import io.keplerfs.Credentials;
import io.keplerfs.text.HostText;
import io.keplerfs.text.PathText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Servers that somebody else has started: a KeplerFS cluster, any S3 endpoint, or a filer of SeaweedFS. */
final class RunningServers implements Servers {
    private final List<Endpoint> endpoints;
    private final Function<String, HttpApi> apiOfBucket;
    private final Processes processes;

    RunningServers(Description line, Map<String, String> environment) {
        line.allowOnly("name", "url", "pids", "bucket", "env", "preload", "warmups");
        Map<String, String> variables = withoutPrefix(line.text("env").orElse(""), environment);
        Optional<Path> caFile;
        if (line.firstWord().equals("s3")) {
            caFile = Optional.ofNullable(variables.get("AWS_CA_BUNDLE")).map(PathText::setting);
            apiOfBucket = bucket -> new S3Api(bucket, variables);
        } else if (line.firstWord().equals("filer")) {
            if (line.text("bucket").isEmpty()) {
                throw line.invalid("bucket is missing. It names the directory below which the benchmark writes");
            }
            caFile = Optional.empty();
            apiOfBucket = FilerApi::new;
        } else {
            Credentials credentials = Credentials.from(variables);
            caFile = credentials.caFile();
            if (credentials.bearerToken().startsWith("kfs_root_")) {
                line.list("url").forEach(url -> requireProtected(line, Endpoint.parse(url, credentials.caFile())));
            }
            apiOfBucket = bucket -> new NativeApi(bucket, credentials);
        }
        endpoints = line.list("url").stream()
                .map(url -> Endpoint.parse(url, caFile))
                .toList();
        if (endpoints.isEmpty()) {
            throw line.invalid("url is missing");
        }
        processes = new Processes(line.list("pids").stream()
                .map(pid -> livePid(line, pid))
                .distinct()
                .toList());
    }

    /** The benchmark has its own sockets, so it must keep the rule of the remote client itself. */
    private static void requireProtected(Description line, Endpoint endpoint) {
        try {
            if (!endpoint.usesTls()
                    && !HostText.isThisMachine(endpoint.resolve().getAddress())) {
                throw line.invalid("the root key would leave this machine without TLS. Use https, or set KEPLER_KEY");
            }
        } catch (IOException unknown) {
            throw line.invalid("cannot tell where " + endpoint.url() + " leads: " + unknown.getMessage());
        }
    }

    /** Returns the variables that begin with the prefix, under the rest of their names. */
    private static Map<String, String> withoutPrefix(String prefix, Map<String, String> environment) {
        return environment.entrySet().stream()
                .filter(variable -> variable.getKey().startsWith(prefix))
                .collect(Collectors.toMap(
                        variable -> variable.getKey().substring(prefix.length()), Map.Entry::getValue));
    }

    private static long livePid(Description line, String pid) {
        return ProcessHandle.of(line.parseNumber("a pid", pid, Integer.MAX_VALUE))
                .orElseThrow(() -> line.invalid("this machine has no process " + pid))
                .pid();
    }

    @Override
    public void start(Path directory, StopSignal stop) {}

    @Override
    public Client client(int number, String bucket) {
        return new RemoteClient(endpoints.get(number % endpoints.size()), apiOfBucket.apply(bucket));
    }

    @Override
    public Processes processes() {
        return processes;
    }

    @Override
    public boolean isOwn() {
        return false;
    }

    @Override
    public void close() {}
}

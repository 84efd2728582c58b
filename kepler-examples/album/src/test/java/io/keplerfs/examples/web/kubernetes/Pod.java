package io.keplerfs.examples.web.kubernetes;

import io.keplerfs.examples.web.AlbumClient;
import io.keplerfs.examples.web.kubernetes.PodNetwork.Namespace;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs the album as the kubelet would run its container: in its own network, with its own hosts file, and with the environment,
 * volumes, probes, hook and grace period of the manifest. What would make the kubelet kill it is a {@link #fault}.
 */
final class Pod {
    private static final Path JAR = Path.of("target", "album.jar").toAbsolutePath();
    private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");
    private static final String SECRET = "mfrggzdfmztwq2lknnwg23tpobyxe43u";

    final String name;
    final Namespace namespace;
    final int revision;

    private final Manifest workload;
    private final Manifest container;
    private final Path home;
    private final Path root;
    private final Probe startup;
    private final Probe liveness;
    private final Probe readiness;
    private final ScheduledExecutorService kubelet = Executors.newScheduledThreadPool(2);
    private final Process process;
    private volatile boolean terminating;
    private volatile String fault = "";

    /** @param home folder for the files and logs of all pods */
    Pod(String name, int revision, Manifest workload, Namespace namespace, Path home) throws IOException {
        this.name = name;
        this.revision = revision;
        this.workload = workload;
        this.namespace = namespace;
        this.home = home;
        container =
                workload.at("spec.template.spec.containers").items().findFirst().orElseThrow();
        root = Files.createDirectories(home.resolve(namespace.name()));
        startup = new Probe(container, "startupProbe", namespace.address());
        liveness = new Probe(container, "livenessProbe", namespace.address());
        readiness = new Probe(container, "readinessProbe", namespace.address());
        knowHosts("");
        process = exec(List.of(
                JAVA.toString(), "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", JAR.toString()));
        kubelet.scheduleWithFixedDelay(() -> guarded(this::probe), 0, 100, TimeUnit.MILLISECONDS);
    }

    private Process exec(List<String> command) throws IOException {
        List<String> line = new ArrayList<>(List.of("ip", "netns", "exec", namespace.name()));
        line.addAll(List.of("sh", "-c", "mount --bind hosts /etc/hosts && exec \"$@\"", "sh"));
        line.addAll(command);
        ProcessBuilder builder =
                new ProcessBuilder(line).directory(root.toFile()).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.keySet().retainAll(List.of("PATH"));
        environment.put("HOSTNAME", name);
        container
                .at("env")
                .items()
                .forEach(variable -> environment.put(variable.at("name").text(), value(variable)));
        return builder.redirectOutput(Redirect.appendTo(log().toFile())).start();
    }

    private String value(Manifest variable) {
        if (variable.at("value").exists()) {
            String value = variable.at("value").text();
            return value.startsWith("/") ? onThisMachine(value).toString() : value;
        } else if (variable.at("valueFrom.secretKeyRef").exists()) {
            return SECRET;
        }
        return Map.of("metadata.name", name, "status.podIP", namespace.address())
                .get(variable.at("valueFrom.fieldRef.fieldPath").text());
    }

    /** Only a path on a claimed volume is the same for the next pod of this name. */
    private Path onThisMachine(String path) {
        Manifest claims = workload.at("spec.volumeClaimTemplates");
        boolean isClaimed = container
                .at("volumeMounts")
                .items()
                .filter(mount -> Path.of(path).startsWith(mount.at("mountPath").text()))
                .anyMatch(mount ->
                        claims.item("metadata.name", mount.at("name").text()).exists());
        return (isClaimed ? home.resolve("claim-" + name) : root).resolve(path.substring(1));
    }

    /** Writes over the file and pads it, because the pod has mounted it and may be reading it. */
    void knowHosts(String lines) throws IOException {
        String hosts = "127.0.0.1 localhost\n" + namespace.address() + " " + name + "\n" + lines;
        Files.writeString(
                root.resolve("hosts"),
                "%-1000s\n".formatted(hosts),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
    }

    private void probe() throws InterruptedException {
        if (terminating) {
            return;
        } else if (startup.passes()) {
            liveness.runIfDue();
            readiness.runIfDue();
        } else {
            startup.runIfDue();
        }
        if ((!process.isAlive() || startup.hasFailed() || liveness.hasFailed()) && !terminating) {
            fault = process.isAlive() ? "has failed its startup or liveness probe" : "has crashed";
        }
    }

    /** Begins to stop the pod, and returns at once. */
    void delete() {
        terminating = true;
        int graceSeconds =
                workload.at("spec.template.spec.terminationGracePeriodSeconds").number(30);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(graceSeconds);
        List<String> hook = container
                .at("lifecycle.preStop.exec.command")
                .items()
                .map(Manifest::text)
                .toList();
        kubelet.execute(() -> guarded(() -> {
            if (!hook.isEmpty()
                    && exec(hook).onExit().get(graceSeconds, TimeUnit.SECONDS).exitValue() != 0) {
                fault = "has a preStop hook that fails";
            }
            process.destroy();
            if (!process.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                fault = "has not stopped within its grace period";
            }
        }));
    }

    /** Ends the pod at once, as a power cut does. */
    void kill() {
        terminating = true;
        kubelet.shutdownNow();
        process.destroyForcibly().onExit().join();
    }

    boolean isReady() {
        return !terminating && readiness.passes();
    }

    boolean isTerminating() {
        return terminating;
    }

    boolean isGone() {
        return terminating && !process.isAlive();
    }

    /** Empty while all is well. */
    String fault() {
        return fault;
    }

    AlbumClient client(Manifest port, Duration timeout) {
        return new AlbumClient(namespace.address(), Probe.port(container, port), timeout);
    }

    Path log() {
        return home.resolve(name + "-" + namespace.name() + ".log");
    }

    private interface Step {
        void run() throws Exception;
    }

    private void guarded(Step step) {
        try {
            step.run();
        } catch (InterruptedException killed) {
            Thread.currentThread().interrupt();
        } catch (Exception | AssertionError failure) {
            fault = "cannot be run: " + failure;
        }
    }

    @Override
    public String toString() {
        return name + " at " + namespace.address();
    }
}

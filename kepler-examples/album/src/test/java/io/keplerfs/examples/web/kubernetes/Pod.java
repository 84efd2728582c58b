package io.keplerfs.examples.web.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.examples.web.kubernetes.PodNetwork.Namespace;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs the album or the daemon as the kubelet would run its container: in its own network, with its own hosts file, and with the
 * environment, volumes, probes, hook and grace period of the pod. What would make the kubelet kill it is a {@link #fault}.
 */
final class Pod {
    private static final Path JAVA_BIN = Path.of(System.getProperty("java.home"), "bin");
    private static final Path ALBUM = Path.of("target", "album.jar").toAbsolutePath();
    private static final Path UNPACKED = ALBUM.resolveSibling("unpacked").resolve("album.jar");
    private static final Path CLASS_ARCHIVE = UNPACKED.resolveSibling("album.jsa");
    private static final Path KEPLER = Path.of("..", "target", "kepler").toAbsolutePath();

    /** Many pods share two cores. */
    private static final String JVM_OPTIONS = "-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

    interface Secrets {
        Map<String, String> entries(String name);
    }

    final String name;
    final Namespace namespace;

    private final Manifest spec;
    private final Manifest container;
    private final Map<String, Path> claims;
    private final Secrets secrets;
    private final Manifest configMaps;
    private final Path home;
    private final Path root;
    private final Probe startup;
    private final Probe liveness;
    private final Probe readiness;
    private final ScheduledExecutorService kubelet = Executors.newScheduledThreadPool(2);
    private final Process process;
    private volatile boolean terminating;
    private volatile String fault = "";

    /**
     * @param claims the folder of each volume that outlasts the pod
     * @param home folder for the files and logs of all pods
     */
    Pod(Manifest object, Namespace namespace, Map<String, Path> claims, Secrets secrets, Manifest configMaps, Path home)
            throws IOException {
        this.configMaps = configMaps;
        this.namespace = namespace;
        this.claims = claims;
        this.secrets = secrets;
        this.home = home;
        name = object.at("metadata.name").text();
        spec = object.at("spec");
        container = spec.at("containers").items().findFirst().orElseThrow();
        root = Files.createDirectories(home.resolve(namespace.name()));
        Files.createSymbolicLink(root.resolve("kepler.jar"), KEPLER.resolve("lib/kepler.jar"));
        startup = new Probe(container, "startupProbe", namespace.address());
        liveness = new Probe(container, "livenessProbe", namespace.address());
        readiness = new Probe(container, "readinessProbe", namespace.address());
        knowHosts("");
        mountSecrets();
        process = exec(
                image().startsWith("album:")
                        ? List.of("java", "-XX:SharedArchiveFile=" + CLASS_ARCHIVE, "-jar", UNPACKED.toString())
                        : List.of("kepler", "node"));
        kubelet.scheduleWithFixedDelay(() -> guarded(this::probe), 0, 100, TimeUnit.MILLISECONDS);
    }

    /** Unpacks the album, and records its classes. Nine albums that start on two cores would otherwise nearly miss their startup probe. */
    static void prepareAlbum(ControlPlane plane) throws IOException, InterruptedException {
        String java = JAVA_BIN.resolve("java") + " " + JVM_OPTIONS;
        plane.run(java + " -Djarmode=tools -jar " + ALBUM + " extract --force --destination " + UNPACKED.getParent());
        plane.run(java + " -Dspring.context.exit=onRefresh -XX:ArchiveClassesAtExit=" + CLASS_ARCHIVE + " -jar "
                + UNPACKED);
    }

    private void mountSecrets() throws IOException {
        for (Manifest mount : container.at("volumeMounts").items().toList()) {
            Manifest secret =
                    spec.at("volumes").item("name", mount.at("name").text()).at("secret");
            if (secret.exists()) {
                Path folder = Files.createDirectories(file(mount.at("mountPath").text()));
                for (var entry : secrets.entries(secret.at("secretName").text()).entrySet()) {
                    Path file = Files.writeString(folder.resolve(entry.getKey()), entry.getValue());
                    Files.setAttribute(
                            file, "unix:mode", secret.at("defaultMode").number(0644));
                }
            }
        }
    }

    /** Where an absolute path of the container is on this machine. The working directory of the process is its root. */
    Path file(String path) {
        return Path.of(onThisMachine(path));
    }

    String image() {
        return container.at("image").text();
    }

    Map<String, Path> claims() {
        return claims;
    }

    /** Runs a command as {@code kubectl exec} does, requires its success, and returns what it has printed. */
    String run(String command) throws IOException, InterruptedException {
        Process running = inPod(List.of(command.split(" "))).start();
        String output = new String(running.getInputStream().readAllBytes(), UTF_8);
        assertThat(running.waitFor()).as("%s%n%s", command, output).isZero();
        return output;
    }

    private Process exec(List<String> command) throws IOException {
        return inPod(command).redirectOutput(Redirect.appendTo(log().toFile())).start();
    }

    private ProcessBuilder inPod(List<String> command) {
        List<String> line = new ArrayList<>(List.of("ip", "netns", "exec", namespace.name()));
        line.addAll(List.of("sh", "-c", "mount --bind hosts /etc/hosts && exec \"$@\"", "sh"));
        line.addAll(command);
        ProcessBuilder builder =
                new ProcessBuilder(line).directory(root.toFile()).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.clear();
        environment.put("PATH", JAVA_BIN + ":" + KEPLER.resolve("bin") + ":" + System.getenv("PATH"));
        environment.put("JAVA_TOOL_OPTIONS", JVM_OPTIONS);
        environment.put("HOSTNAME", name);
        environment.put("MANAGEMENT_ENDPOINTS_WEB_EXPOSURE_INCLUDE", "health,metrics"); // Tests read the view there.
        container
                .at("env")
                .items()
                .forEach(variable -> environment.put(variable.at("name").text(), value(variable)));
        return builder;
    }

    private String value(Manifest variable) {
        Manifest secret = variable.at("valueFrom.secretKeyRef");
        Manifest config = variable.at("valueFrom.configMapKeyRef");
        if (variable.at("value").exists()) {
            return onThisMachine(variable.at("value").text());
        } else if (config.exists()) {
            return configMaps
                    .item("metadata.name", config.at("name").text())
                    .at("data")
                    .field(config.at("key").text())
                    .text();
        } else if (secret.exists()) {
            return secrets.entries(secret.at("name").text())
                    .get(secret.at("key").text());
        }
        return Map.of("metadata.name", name, "status.podIP", namespace.address())
                .get(variable.at("valueFrom.fieldRef.fieldPath").text());
    }

    /** Moves an absolute path into the folder of its claim, or else of this pod. Other text stays. */
    private String onThisMachine(String text) {
        if (!text.startsWith("/")) {
            return text;
        }
        return container
                .at("volumeMounts")
                .items()
                .filter(mount -> Path.of(text).startsWith(mount.at("mountPath").text()))
                .map(mount -> claims.getOrDefault(mount.at("name").text(), root))
                .findFirst()
                .orElse(root)
                .resolve(text.substring(1))
                .toString();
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
        int graceSeconds = spec.at("terminationGracePeriodSeconds").number(30);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(graceSeconds);
        List<String> hook = container
                .at("lifecycle.preStop.exec.command")
                .items()
                .map(word -> onThisMachine(word.text()))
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

package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A running nginx with its files in one directory. */
record Nginx(Process process) implements AutoCloseable {
    static Nginx start(Path home, String servers) throws IOException {
        String temporary = Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
                .map(kind -> kind + "_temp_path " + home.resolve(kind) + ";")
                .collect(Collectors.joining());
        Path config = Files.writeString(
                home.resolve("nginx.conf"),
                "daemon off; master_process off; pid nginx.pid; error_log stderr; events {} http { access_log off; "
                        + temporary + servers + "}");
        Process nginx = new ProcessBuilder(ToolCheck.program("nginx"), "-p", home.toString(), "-c", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("nginx.log").toFile())
                .start();
        await().atMost(Daemons.PATIENCE).until(() -> !nginx.isAlive() || Files.exists(home.resolve("nginx.pid")));
        assertThat(nginx.isAlive())
                .as(Files.readString(home.resolve("nginx.log")))
                .isTrue();
        return new Nginx(nginx);
    }

    /** Makes NAME.crt and NAME.key. The certificate is its own authority, and has the name that the manual gives to the nodes. */
    static void makeCertificate(Path home, String name) throws IOException, InterruptedException {
        List<String> openssl = new ArrayList<>(List.of(ToolCheck.program("openssl")));
        openssl.addAll(
                List.of("req -x509 -newkey rsa:2048 -nodes -subj /CN=nodes.example.com -keyout %s.key -out %s.crt"
                        .formatted(name, name)
                        .split(" ")));
        assertThat(new ProcessBuilder(openssl).directory(home.toFile()).start().waitFor())
                .isZero();
    }

    /**
     * Serves HTTPS with the configuration of the manual, and the certificate files.crt. Two of its three nodes are down.
     *
     * @param nodeHasTls whether the node has the certificate nodes-ca.crt. Otherwise nginx speaks plain HTTP to it
     */
    static Nginx asDocumented(Path home, int port, int node, boolean nodeHasTls)
            throws IOException, InterruptedException {
        return asDocumented(home, port, node, FreePorts.next(), nodeHasTls);
    }

    /** The same with the port of a second node. */
    static Nginx asDocumented(Path home, int port, int node, int second, boolean nodeHasTls)
            throws IOException, InterruptedException {
        makeCertificate(home, "files");
        return start(
                home,
                Files.readString(Path.of("../docs/operating/security.md"))
                        .split("```nginx")[1]
                        .split("```")[0]
                        .replace("https://kepler", nodeHasTls ? "https://kepler" : "http://kepler")
                        .replace("nodes-ca.crt", nodeHasTls ? "nodes-ca.crt" : "files.crt")
                        .replace("10.0.0.1:3000", "127.0.0.1:" + FreePorts.next())
                        .replace("10.0.0.2:3000", "127.0.0.1:" + node)
                        .replace("10.0.0.3:3000", "127.0.0.1:" + second)
                        .replace("listen 443", "listen 127.0.0.1:" + port)
                        .replace("/var/log/nginx", home.toString())
                        .replace("/etc/nginx", home.toString()));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}

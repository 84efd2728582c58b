package io.keplerfs.paths;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.scp.server.ScpCommandFactory;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.auth.UserAuthNoneFactory;
import org.apache.sshd.server.keyprovider.SimpleGeneratorHostKeyProvider;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;

/** Serves a directory on loopback with Apache MINA SSHD, and calls it with the clients of OpenSSH. */
final class SftpServer implements AutoCloseable {
    static final String HOST = "user@127.0.0.1";

    private final SshServer server = SshServer.setUpDefaultServer();
    private final Path local;

    /** @param local the working directory of the clients */
    SftpServer(Path served, Path local) throws IOException {
        this.local = local;
        server.setHost("127.0.0.1");
        server.setKeyPairProvider(new SimpleGeneratorHostKeyProvider());
        server.setUserAuthFactories(List.of(UserAuthNoneFactory.INSTANCE));
        server.setSubsystemFactories(List.of(new SftpSubsystemFactory()));
        server.setCommandFactory(new ScpCommandFactory());
        server.setFileSystemFactory(new VirtualFileSystemFactory(served));
        server.start();
    }

    int port() {
        return server.getPort();
    }

    /** Runs commands in one session, which fails at the first error. Returns the output. */
    String sftp(String... commands) throws IOException, InterruptedException {
        Files.write(local.resolve("batch"), List.of(commands));
        return run("sftp", "-b", "batch", HOST);
    }

    /** Runs {@code sftp} or {@code scp} without the configuration, the keys and the agent of the user. */
    String run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program, "-F", "/dev/null", "-P", "" + server.getPort()));
        for (String option : List.of(
                "BatchMode=yes",
                "IdentityAgent=none",
                "IdentityFile=none",
                "PubkeyAuthentication=no",
                "StrictHostKeyChecking=no",
                "UserKnownHostsFile=/dev/null",
                "LogLevel=ERROR")) {
            command.addAll(List.of("-o", option));
        }
        command.addAll(List.of(arguments));
        Path output = local.resolve("output");
        Process client = new ProcessBuilder(command)
                .directory(local.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(client.waitFor(Instance.PATIENCE.toSeconds(), TimeUnit.SECONDS) && client.exitValue() == 0)
                    .as("%s %s succeeds:%n%s", program, List.of(arguments), Files.readString(output))
                    .isTrue();
            return Files.readString(output);
        } finally {
            client.destroyForcibly();
        }
    }

    @Override
    public void close() throws IOException {
        server.stop(true);
    }
}

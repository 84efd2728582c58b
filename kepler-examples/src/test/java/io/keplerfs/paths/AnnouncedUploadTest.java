package io.keplerfs.paths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.apache.sshd.client.SshClient;
import org.apache.sshd.client.config.hosts.HostConfigEntryResolver;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.keyprovider.KeyIdentityProvider;
import org.apache.sshd.common.util.buffer.Buffer;
import org.apache.sshd.common.util.buffer.ByteArrayBuffer;
import org.apache.sshd.sftp.client.RawSftpClient;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClientFactory;
import org.apache.sshd.sftp.client.impl.DefaultCloseableHandle;
import org.apache.sshd.sftp.common.SftpConstants;
import org.apache.sshd.sftp.common.SftpHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An SFTP client names the size in the request that creates its file. The client of OpenSSH never does. */
@Tag("long")
class AnnouncedUploadTest {
    @Test
    void theFileGetsItsContentAndItsOtherAttributes(@TempDir Path local) throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", local.resolve("node"))
                        .httpPort(0)
                        .build());
                FileSystem files = KeplerFileSystems.of(node.cluster().createBucket("shared"));
                SftpServer server = new SftpServer(files.getPath("/"), local);
                SshClient ssh = SshClient.setUpDefaultClient()) {
            ssh.setHostConfigEntryResolver(HostConfigEntryResolver.EMPTY);
            ssh.setKeyIdentityProvider(KeyIdentityProvider.EMPTY_KEYS_PROVIDER);
            ssh.start();
            for (int version : new int[] {3, 6}) {
                ClientSession session = ssh.connect("user", "127.0.0.1", server.port())
                        .verify(Instance.PATIENCE)
                        .getSession();
                session.auth().verify(Instance.PATIENCE);
                try (SftpClient client = SftpClientFactory.instance().createSftpClient(session, version)) {
                    Path file = files.getPath("/f" + version);
                    for (String content : List.of("the first", "next")) {
                        upload(client, file.toString(), content);
                        assertThat(file).hasContent(content);
                        assertThat(Files.getPosixFilePermissions(file))
                                .isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
                    }
                }
            }
        }
    }

    private static void upload(SftpClient client, String name, String content) throws IOException {
        Buffer open = new ByteArrayBuffer();
        open.putString(name);
        if (client.getVersion() == 3) {
            open.putInt(SftpConstants.SSH_FXF_WRITE | SftpConstants.SSH_FXF_CREAT | SftpConstants.SSH_FXF_TRUNC);
        } else {
            open.putInt(SftpConstants.ACE4_WRITE_DATA);
            open.putInt(SftpConstants.SSH_FXF_CREATE_TRUNCATE);
        }
        SftpClient.Attributes announced = new SftpClient.Attributes()
                .size(content.length())
                .perms(0640)
                .accessTime(1000)
                .modifyTime(1000);
        announced.setType(SftpConstants.SSH_FILEXFER_TYPE_REGULAR);
        SftpHelper.writeAttributes(open, announced, client.getVersion());
        RawSftpClient raw = (RawSftpClient) client;
        Buffer answer = raw.receive(raw.send(SftpConstants.SSH_FXP_OPEN, open));
        answer.getInt(); // the length
        assertThat(answer.getUByte()).isEqualTo(SftpConstants.SSH_FXP_HANDLE);
        answer.getInt(); // the id of the request
        try (DefaultCloseableHandle handle = new DefaultCloseableHandle(client, name, answer.getBytes())) {
            client.write(handle, 0, content.getBytes(UTF_8));
        }
    }
}

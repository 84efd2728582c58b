package io.keplerfs.node;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerOptions;
import io.keplerfs.access.AdminKey;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.access.SignedLink;
import io.keplerfs.backend.disk.directory.PrivateFiles;
import io.keplerfs.base.async.Loop;
import io.keplerfs.gateway.http.call.GatewayAccess;
import io.keplerfs.node.host.CloseStack;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets up who may call the gateway of this node, and signs the links of the application. Thread-safe once the gateway listens. */
final class NodeAccess implements SignedLink.Signer {
    /** Some requests wait while the keys are read. */
    private static final Duration READ_KEYS_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(NodeAccess.class);

    private final KeplerOptions options;
    private final boolean hasSecret;
    private final Authenticator authenticator;
    private volatile Optional<URI> gateway = Optional.empty();
    private boolean keepsKeysFresh;

    NodeAccess(KeplerOptions options, Keyring secrets, Loop loop, Supplier<NodeParts> parts) {
        this.options = options;
        this.hasSecret = !secrets.isEmpty();
        this.authenticator = new Authenticator(
                new KeyCache(loop, () -> parts.get().cluster().currentKeys(READ_KEYS_TIMEOUT)),
                InstantSource.system(),
                () -> parts.get().views().clusterId(),
                options.httpAccess().auth().map(HttpAccess.Auth.OPEN::equals).orElse(!hasSecret));
        authenticator.useBuckets(() -> parts.get().cluster());
        use(secrets);
    }

    void use(Keyring secrets) {
        authenticator.useSecrets(secrets.secrets());
    }

    GatewayAccess forGateway(String advertisedHost, Membership membership) {
        return new GatewayAccess(
                options.httpAccess(),
                authenticator,
                options.httpTls().isPresent() ? "https" : "http",
                advertisedHost,
                () -> membership.members().stream().map(MemberInfo::address),
                () -> fallbacks(membership));
    }

    /** Members of other zones come first, because they are less likely to fail together with this node. */
    private Stream<NodeAddress> fallbacks(Membership membership) {
        return membership.members().stream()
                .filter(member -> member.ownsData() ? member.state() != MemberState.LEFT : Members.isLiving(member))
                .sorted(Comparator.comparing((MemberInfo member) -> member.state() != MemberState.ALIVE)
                        .thenComparing(member -> member.zone().equals(options.zone())))
                .map(MemberInfo::address);
    }

    /** Reads the keys in the background from now on, so that requests do not wait for them. */
    void keepKeysFresh() {
        if (!keepsKeysFresh) {
            keepsKeysFresh = true;
            authenticator.keys().keepFresh();
        }
    }

    /** Called once, when the gateway has its port. */
    void gatewayListens(URI address, int boundPort, RandomGenerator random, CloseStack closeStack) {
        gateway = Optional.of(address);
        if (!hasSecret) {
            writeAdminKey(AdminKey.create(boundPort, random), closeStack);
        }
        if (!authenticator.isOpen()) {
            keepKeysFresh();
        }
        if (!hasSecret || options.isLoopbackOnly()) {
            return;
        }
        if (authenticator.isOpen()) {
            log.warn(
                    "{} asks for no key, as HTTP_AUTH=open says. Every machine that reaches it can read and delete all files",
                    address);
        } else if (address.getScheme().equals("http")) {
            log.warn(
                    "{} has no TLS, so the network can read access keys and files. Set HTTP_TLS_CERT and HTTP_TLS_KEY",
                    address);
        }
    }

    /** A node with a full disk still starts, so that its files can be read and deleted. */
    private void writeAdminKey(Credentials key, CloseStack closeStack) {
        try {
            Path directory =
                    options.storeFactory().isPresent() ? temporaryDirectory(closeStack) : options.dataDirectory();
            Path file = directory.resolve(AdminKey.FILE).toAbsolutePath().normalize();
            closeStack.add(() -> Files.deleteIfExists(file));
            Files.deleteIfExists(file);
            PrivateFiles.write(file, key.bearerToken() + "\n");
            authenticator.useAdminKey(key, file);
        } catch (IOException failed) {
            log.warn("{} cannot be written, so operators must call another node: {}", AdminKey.FILE, failed.toString());
        }
    }

    private static Path temporaryDirectory(CloseStack closeStack) throws IOException {
        Path directory = Files.createTempDirectory("kepler-");
        closeStack.add(() -> Files.deleteIfExists(directory));
        return directory;
    }

    @Override
    public URI link(SignedLink.Signer.LinkPath path) throws KeplerException {
        Optional<URI> address = gateway;
        return address.isEmpty() ? NONE.link(path) : URI.create(address.get() + path.signedBy(authenticator));
    }
}

package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.text.UrlHost;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.util.Base64;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/** Connects to a cluster that is a {@link Target}: through its proxy, and with the access key that it has at each request. */
public final class TargetClient {
    private static final String PROXY_LOGIN = "Proxy-Authorization";

    /** Tells the credentials for the next request. */
    public interface Keys {
        TargetCredentials current() throws IOException;
    }

    private TargetClient() {}

    /** Sends no request yet. It fails as {@link RemoteCluster#connect} does. */
    public static KeplerCluster connect(
            Target target, Keys keys, ThreadFactory threads, LongSupplier nanoClock, RandomGenerator random) {
        GatewayClock clock = new GatewayClock(nanoClock);
        OkHttpClient.Builder http = Connections.to(target.urls(), target.caFile())
                .addInterceptor(chain -> chain.proceed(withKey(chain.request(), target, keys.current())));
        target.proxy()
                .flatMap(UrlHost::of)
                .ifPresent(proxy -> http.proxy(new Proxy(
                                Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.name(), proxy.port())))
                        .proxyAuthenticator((route, refusal) -> withLogin(refusal, target.proxyLogin()))
                        .addNetworkInterceptor(
                                chain -> chain.proceed(withPlainLogin(chain.request(), target.proxyLogin()))));
        GatewaySelector selector =
                new GatewaySelector(target.urls().stream().map(Gateway::of).toList(), nanoClock);
        return new RemoteCluster(
                new RequestFactory(Credentials.NONE, clock, random),
                new GatewayClient(new Connections(clock, http), selector, threads, threads),
                RemoteCluster.POLL_PERIOD,
                threads);
    }

    /** The tag lets {@link ProblemResponse} name the target. */
    private static Request withKey(Request request, Target target, TargetCredentials key) {
        Request.Builder sent = request.newBuilder().tag(Target.class, target);
        if (!key.accessKeyId().isEmpty()) {
            sent.header(
                    "Authorization",
                    "Bearer " + Credentials.of(key.accessKeyId(), key.secret()).bearerToken());
        }
        return sent.build();
    }

    /** OkHttp asks for this before it opens a tunnel. */
    private static @Nullable Request withLogin(Response refusal, String login) {
        Request refused = refusal.request();
        return login.isEmpty() || !refused.method().equals("CONNECT") || refused.header(PROXY_LOGIN) != null
                ? null
                : refused.newBuilder().header(PROXY_LOGIN, basic(login)).build();
    }

    /** Without a tunnel each request carries the login, because a stream cannot be sent again after a refusal. */
    private static Request withPlainLogin(Request request, String login) {
        return login.isEmpty() || request.isHttps()
                ? request
                : request.newBuilder().header(PROXY_LOGIN, basic(login)).build();
    }

    private static String basic(String login) {
        return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
    }
}

package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.UrlHost;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.util.Base64;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/** Sends the requests for a {@link Target} of any kind through its proxy. Only the proxy gets the login. */
public final class TargetProxy {
    private static final String LOGIN = "Proxy-Authorization";

    /** The challenge with which OkHttp asks for a login before it opens a tunnel. */
    private static final String IN_ADVANCE = "OkHttp-Preemptive";

    /** The proxy has answered the request for a tunnel with 407. */
    public static final class LoginRefusedException extends IOException {
        private static final long serialVersionUID = 1;

        LoginRefusedException() {
            super("the proxy refuses the login");
        }
    }

    private TargetProxy() {}

    /** If the target names no proxy, the settings of the JVM apply. */
    public static void configure(OkHttpClient.Builder http, Target target) {
        String login = target.proxyLogin();
        http.proxyAuthenticator((route, refusal) -> withLogin(refusal, login));
        target.proxy()
                .flatMap(UrlHost::of)
                .ifPresent(proxy -> http.proxy(new Proxy(
                                Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.name(), proxy.port())))
                        .addNetworkInterceptor(chain -> chain.proceed(withPlainLogin(chain.request(), login))));
    }

    private static @Nullable Request withLogin(Response refusal, String login) throws LoginRefusedException {
        Request refused = refusal.request();
        if (!refused.method().equals("CONNECT")) {
            return null;
        } else if (!IN_ADVANCE.equals(refusal.header("Proxy-Authenticate"))) {
            throw new LoginRefusedException();
        }
        return login.isEmpty()
                ? null
                : refused.newBuilder().header(LOGIN, basic(login)).build();
    }

    /** Without a tunnel each request carries the login, because a stream cannot be sent again after a refusal. */
    private static Request withPlainLogin(Request request, String login) {
        return login.isEmpty() || request.isHttps()
                ? request
                : request.newBuilder().header(LOGIN, basic(login)).build();
    }

    private static String basic(String login) {
        return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
    }
}

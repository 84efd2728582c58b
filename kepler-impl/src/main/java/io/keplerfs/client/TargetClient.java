package io.keplerfs.client;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.values.Target;
import io.keplerfs.values.TargetCredentials;
import java.io.IOException;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import okhttp3.OkHttpClient;
import okhttp3.Request;

/** Connects to a cluster that is a {@link Target}: through its proxy, and with the access key that it has at each request. */
public final class TargetClient {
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
        TargetProxy.configure(http, target);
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
}

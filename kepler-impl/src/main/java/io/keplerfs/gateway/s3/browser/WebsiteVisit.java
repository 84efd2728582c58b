package io.keplerfs.gateway.s3.browser;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.object.ObjectName;
import io.keplerfs.gateway.s3.object.ObjectRead;
import io.keplerfs.gateway.s3.permission.Permissions;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** Serves one request to the {@link Website} of a bucket. It shows only what an anonymous caller may read. Runs on the event loop. */
public record WebsiteVisit(Call call, Website site) {
    private static final Function<BucketInfo, Optional<Website>> SITES = BucketDocument.WEBSITE.reader(Website::parse);

    /** A page follows these headers of a browser. Its query is for its scripts, and means nothing to S3. */
    private static final List<String> FOLLOWED =
            List.of("Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since");

    public static void configure(Call call) {
        SettingsUpdate.put(call, BucketDocument.WEBSITE, sent -> {
            Website.parse(sent);
            return sent;
        });
    }

    public static void serve(Call call) {
        Website site = SITES.apply(call.bucketInfo())
                .orElseThrow(() -> S3Error.NO_SUCH_WEBSITE_CONFIGURATION.because("the bucket is not a website"));
        WebsiteVisit visit = new WebsiteVisit(call, site);
        site.ruleFor(visit.key(), Optional.empty()).ifPresentOrElse(visit::follow, visit::findPage);
    }

    private void findPage() {
        if (key().isEmpty() || key().endsWith("/")) {
            open(key() + site.index(), this::show, this::fail);
        } else {
            open(
                    key(),
                    this::show,
                    error -> open(key() + "/" + site.index(), index -> redirectToFolder(), none -> fail(error)));
        }
    }

    /** A failure of the store is answered at once, so that no visitor takes it for a missing page. */
    private void open(String page, Consumer<FileSnapshot> found, Consumer<S3Exception> refused) {
        Permissions permissions = call.permissions().toRead(call.bucketInfo(), page, Optional.empty());
        call.then(
                name(page)
                        .open(permissions)
                        .<Runnable>thenApply(stored -> () -> found.accept(stored))
                        .exceptionallyCompose(
                                Failures.on(S3Exception.class, error -> completedFuture(() -> refused.accept(error)))),
                Runnable::run);
    }

    private void show(FileSnapshot page) {
        ObjectNote.REDIRECT_LOCATION
                .in(page.info().notes())
                .ifPresentOrElse(
                        location -> redirect(301, location), () -> read(page).answer());
    }

    private void fail(S3Exception error) {
        int status = error.error().status();
        Optional<Website.Rule> rule = site.ruleFor(key(), Optional.of(status));
        if (rule.isPresent()) {
            follow(rule.get());
            return;
        }
        open(
                site.errorPage().orElseThrow(() -> error),
                page -> read(page).answerWhole(HttpResponseStatus.valueOf(status)),
                none -> {
                    throw error;
                });
    }

    private ObjectRead read(FileSnapshot page) {
        HttpHeaders headers = new DefaultHttpHeaders();
        FOLLOWED.forEach(name -> call.request().header(name).ifPresent(value -> headers.set(name, value)));
        S3Request plain = call.request().with(page.info().key(), headers).withoutQuery();
        return new ObjectRead(call.as(plain, call.requester()), name(plain.key()), page);
    }

    private void follow(Website.Rule rule) {
        redirect(rule.status(), rule.location(call.request()));
    }

    /** A browser would read what follows two slashes as a host. */
    private void redirectToFolder() {
        redirect(302, "/" + PercentEncoding.PATH.encode(key()).replaceFirst("^/", "%2F") + "/");
    }

    private void redirect(int status, String location) {
        Reply reply = Reply.empty(HttpResponseStatus.valueOf(status));
        reply.headers().set("Location", location);
        call.answer(reply);
    }

    private ObjectName name(String page) {
        return new ObjectName(call, call.bucketInfo(), page, Optional.empty());
    }

    private String key() {
        return call.request().key();
    }
}

package io.keplerfs.gateway.s3.browser;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.object.NewObject;
import io.keplerfs.gateway.s3.object.ObjectPuts;
import io.keplerfs.gateway.s3.protocol.Inputs;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.ContentHashes;
import io.keplerfs.gateway.s3.signature.PostForm;
import io.keplerfs.gateway.s3.signature.VerifiedBody;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;

/**
 * Serves PostObject, the upload from an HTML form. The fields before the file name the signer, the key and the headers. With these
 * the form becomes an ordinary put, which the signer must be allowed. Runs on the event loop.
 */
public record FormUpload(Call posted, FormReader reader, PostForm form) {
    /** Policies of buckets and CORS ask for these. All other headers describe the form, not its file. */
    private static final List<String> BROWSER_HEADERS = List.of("Host", "Origin", "Referer", "User-Agent");

    public static void serve(Call call) {
        FormReader reader = new FormReader(
                FormReader.boundaryOf(call.request()),
                call.body().verified().hasHash()
                        ? call.body().stream()
                        : call.body().raw());
        call.exchange().hold(FormReader.MOST_HELD_BYTES);
        call.then(reader.fields(), form -> new FormUpload(call, reader, form).authenticate());
    }

    private void authenticate() {
        String key = form.required("key");
        S3Request.checkKey(key);
        posted.then(posted.context().authentication.check(form), signer -> {
            Call put = posted.as(asPut(key), signer);
            put.withGrantees(new byte[0], () -> store(put));
        });
    }

    private S3Request asPut(String key) {
        HttpHeaders headers = form.asHeaders();
        BROWSER_HEADERS.forEach(name -> posted.request().header(name).ifPresent(value -> headers.set(name, value)));
        return posted.request().with(key, headers);
    }

    private void store(Call put) {
        Optional<PostPolicy> policy = form.field("policy").map(PostPolicy::parse);
        policy.ifPresent(signed -> signed.check(form, put.request().bucket(), put.now()));
        Inputs.check(put.operation(), put.request());
        put.permissions().check();
        NewObject object = NewObject.of(put);
        VerifiedBody body = put.body().verified();
        body.useDefaultAlgorithm();
        body.limitSize(0, put.operation().body().maxBytes());
        policy.ifPresent(signed -> body.limitSize(signed.leastBytes(), signed.mostBytes()));
        put.then(
                object.put(put, PutOptions.defaults(), body.stream(reader.file()), () -> ContentHashes.of(body)),
                written -> put.answer(reply(put, written, object.encryption())));
    }

    private Reply reply(Call put, FileInfo written, Encryption encryption) {
        S3Request request = put.request();
        Optional<String> redirect = redirect(request, ETag.quoted(written, put.bucketInfo()));
        Reply reply = redirect.isPresent() ? Reply.empty(HttpResponseStatus.SEE_OTHER) : success(put, written);
        reply.headers()
                .add(ObjectPuts.reply(put, written, encryption).headers())
                .set("Location", redirect.orElseGet(() -> location(request)));
        return reply;
    }

    private Reply success(Call put, FileInfo written) {
        S3Request request = put.request();
        return switch (form.field("success_action_status").orElse("")) {
            case "200" -> Replies.ok();
            case "201" ->
                Replies.xml(
                        HttpResponseStatus.CREATED,
                        Xml.of("PostResponse")
                                .with("Location", location(request))
                                .with("Bucket", request.bucket())
                                .with("Key", request.key())
                                .with("ETag", ETag.quoted(written, put.bucketInfo()))
                                .toPlainDocument());
            default -> Replies.noContent();
        };
    }

    private Optional<String> redirect(S3Request request, String etag) {
        String result = "bucket=" + request.bucket() + "&key=" + PercentEncoding.COMPONENT.encode(request.key())
                + "&etag=" + PercentEncoding.COMPONENT.encode(etag);
        return form.field("success_action_redirect")
                .or(() -> form.field("redirect"))
                .flatMap(target -> withQuery(target, result));
    }

    /** Empty if the target is no URL. S3 then answers as if the form had no redirect. */
    private static Optional<String> withQuery(String target, String query) {
        try {
            URI url = new URI(target);
            String text = url.toASCIIString();
            int end = text.contains("#") ? text.indexOf('#') : text.length();
            return Optional.of(text.substring(0, end)
                            + (url.getRawQuery() == null ? "?" : "&")
                            + query
                            + text.substring(end))
                    .filter(any -> url.getRawAuthority() != null);
        } catch (URISyntaxException malformed) {
            return Optional.empty();
        }
    }

    private static String location(S3Request request) {
        String bucket = request.addressing() == S3Request.Addressing.PATH ? request.bucket() + "/" : "";
        return request.sender().origin() + "/" + bucket + PercentEncoding.PATH.encode(request.key());
    }
}

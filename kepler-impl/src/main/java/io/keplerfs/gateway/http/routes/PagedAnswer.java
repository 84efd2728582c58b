package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.ListOptions;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.web.ConnectionBudget;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers with one page of a listing, or with all of it if the request has no parameters. A long answer is sent page by page, no faster
 * than the client reads it, and ends with its connection. If a later page fails, the JSON stays incomplete. Confined to the event loop.
 *
 * @param <P> a page. Its JSON is an object with one array, which only {@code next} may follow
 */
final class PagedAnswer<P> {
    private static final Logger log = LoggerFactory.getLogger(PagedAnswer.class);
    private static final ListOptions ALL = ListOptions.prefix("");

    private final Exchange exchange;
    private final HttpConnection connection;
    private final Codec<P> codec;
    private final Function<ListOptions, CompletableFuture<P>> pages;
    private final Function<P, Optional<String>> next;
    private boolean hasEntries;

    private PagedAnswer(
            Exchange exchange,
            Codec<P> codec,
            Function<ListOptions, CompletableFuture<P>> pages,
            Function<P, Optional<String>> next) {
        this.exchange = exchange;
        this.connection = exchange.connection();
        this.codec = codec;
        this.pages = pages;
        this.next = next;
    }

    static <P> void send(
            Exchange exchange,
            QueryParameters query,
            Codec<P> codec,
            Function<ListOptions, CompletableFuture<P>> pages,
            Function<P, Optional<String>> next)
            throws RefusedRequestException {
        if (query.parameters().isEmpty()) {
            exchange.then(pages.apply(ALL), new PagedAnswer<>(exchange, codec, pages, next)::begin);
        } else {
            exchange.answer(pages.apply(OptionsParser.page(query)), codec);
        }
    }

    private void begin(P first) throws RefusedRequestException {
        Reply whole = Exchange.json(HttpResponseStatus.OK, codec, first);
        Reply head = whole.withContentLength(Reply.ENDLESS);
        if (next.apply(first).isEmpty()) {
            exchange.answer(whole);
        } else if (exchange.isHead()) {
            exchange.answer(head);
        } else {
            exchange.reserve(whole.contentLength(), ConnectionBudget.Need.TRANSFER);
            if (exchange.claim()) {
                connection.context().write(exchange.responseHead(head));
                write(first, true);
            }
        }
    }

    private void write(P page, boolean isFirst) {
        String json = codec.write(page);
        Optional<String> after = next.apply(page);
        // Names and ids have no brackets, so the last one ends the array.
        int open = json.indexOf('[') + 1;
        String entries = json.substring(open, json.lastIndexOf(']'));
        String before = isFirst ? json.substring(0, open) : hasEntries && !entries.isEmpty() ? "," : "";
        hasEntries |= !entries.isEmpty();
        byte[] bytes = (before + entries + (after.isEmpty() ? "]}\n" : "")).getBytes(UTF_8);
        ByteBuf part = Unpooled.wrappedBuffer(bytes);
        var written = connection
                .context()
                .writeAndFlush(after.isEmpty() ? new DefaultLastHttpContent(part) : new DefaultHttpContent(part));
        connection.awaitClient(() -> !written.isDone());
        written.addListener(done -> {
            if (done.isSuccess() && after.isPresent()) {
                connection.clientReads();
                read(after.get());
            } else {
                connection.sent(exchange, HttpResponseStatus.OK, done.isSuccess());
            }
        });
    }

    private void read(String after) {
        var unused = pages.apply(ALL.withAfter(after))
                .thenAcceptAsync(page -> write(page, false), connection::later)
                .exceptionally(failure -> {
                    log.warn("{}: connection cut, because the listing cannot be read on", exchange, failure);
                    connection.sent(exchange, HttpResponseStatus.OK, false);
                    return null;
                });
    }
}

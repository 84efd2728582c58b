package io.keplerfs.http;

import io.keplerfs.access.Caller;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Shows the name of the node and the paths of the API when the HTTP port is opened in a browser. */
final class IndexPage {
    private IndexPage() {}

    /** A stranger learns neither the version nor the name. */
    static Reply reply(GatewayOptions options, Caller caller) {
        StringBuilder text = new StringBuilder(
                caller.isStranger()
                        ? "KeplerFS. Calls need an access key"
                        : "KeplerFS " + options.version() + ", node " + options.label());
        text.append("\n\n");
        for (Endpoint endpoint : Endpoint.values()) {
            if (endpoint != Endpoint.NONE) {
                text.append(String.format("%-24s %s%n", endpoint.allowed(), endpoint.template()));
            }
        }
        return Reply.text(HttpResponseStatus.OK, "text/plain; charset=utf-8", text.toString());
    }
}

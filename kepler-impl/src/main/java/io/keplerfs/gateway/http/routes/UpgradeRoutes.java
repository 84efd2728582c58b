package io.keplerfs.gateway.http.routes;

import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.ClusterJson;

/** Serves {@code /v1/cluster/upgrade} and the calls that hold and raise the format level. Thread-safe, and never blocks. */
record UpgradeRoutes(ClusterUpgrade upgrade) {
    void status(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(upgrade.statusAsync(), ClusterJson.UPGRADE);
    }

    void hold(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(
                exchange.outcomes().runOnceAsync(upgrade::holdAsync, upgrade::statusAsync), ClusterJson.UPGRADE);
    }

    void resume(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(
                exchange.outcomes().runOnceAsync(upgrade::resumeAsync, upgrade::statusAsync), ClusterJson.UPGRADE);
    }

    void finish(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(
                exchange.outcomes().runOnceAsync(upgrade::finishAsync, upgrade::statusAsync), ClusterJson.UPGRADE);
    }
}

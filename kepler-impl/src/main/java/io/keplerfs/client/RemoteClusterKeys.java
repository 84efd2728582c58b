package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.admin.ClusterKeys;
import java.io.IOException;
import java.util.List;

/** Changes the cluster secrets of one node over HTTP. Thread-safe. */
record RemoteClusterKeys(RequestFactory requests, GatewayClient client) implements ClusterKeys {
    @Override
    public List<Key> list() throws IOException {
        return client.sendToOne(requests.secrets(), RemoteClusterKeys::keys);
    }

    @Override
    public Key add(String secret) throws IOException {
        return client.sendToOne(
                requests.addSecret(secret),
                json -> keys(json).stream()
                        .filter(key ->
                                key.fingerprint().equals(json.get("added").getAsString()))
                        .findFirst()
                        .orElseThrow());
    }

    @Override
    public void use(String fingerprint) throws IOException {
        client.sendToOne(requests.useSecret(fingerprint), RemoteClusterKeys::keys);
    }

    @Override
    public void remove(String fingerprint) throws IOException {
        client.sendToOne(requests.removeSecret(fingerprint), RemoteClusterKeys::keys);
    }

    private static List<Key> keys(JsonObject json) {
        return ResponseJson.list(
                json,
                "keys",
                key -> new Key(
                        key.get("fingerprint").getAsString(),
                        key.get("primary").getAsBoolean(),
                        key.get("configured").getAsBoolean()));
    }
}

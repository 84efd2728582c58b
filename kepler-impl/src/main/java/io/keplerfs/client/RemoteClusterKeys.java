package io.keplerfs.client;

import static io.keplerfs.json.ClusterJson.KEYS;

import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.json.ClusterJson;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Changes the cluster secrets of one node over HTTP. Thread-safe. */
record RemoteClusterKeys(RequestFactory requests, GatewayClient client) implements ClusterKeys {
    @Override
    public List<Key> list() throws IOException {
        return client.sendToOne(requests.read("list the cluster secrets", ApiUrls.secrets()), KEYS::read)
                .all();
    }

    @Override
    public Key add(String secret) throws IOException {
        return client.sendToOne(requests.addSecret(secret), json -> {
            ClusterJson.Keys keys = KEYS.read(json);
            return keys.all().stream()
                    .filter(key -> keys.added().equals(Optional.of(key.fingerprint())))
                    .findFirst()
                    .orElseThrow();
        });
    }

    @Override
    public void use(String fingerprint) throws IOException {
        client.sendToOne(
                requests.change("use a cluster secret", requests.call("PUT", ApiUrls.secret(fingerprint))), KEYS::read);
    }

    @Override
    public void remove(String fingerprint) throws IOException {
        client.sendToOne(
                requests.change("remove a cluster secret", requests.call("DELETE", ApiUrls.secret(fingerprint))),
                KEYS::read);
    }

    @Override
    public String toString() {
        return "ClusterKeys[" + client + "]";
    }
}

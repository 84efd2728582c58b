package io.keplerfs.cli.bench.target;

import io.keplerfs.Consistency;
import io.keplerfs.Credentials;
import java.util.List;

/** The requests of docs/reference/http.md. */
final class NativeApi implements HttpApi {
    private final String bucket;
    private final String authorization;

    NativeApi(String bucket, Credentials credentials) {
        this.bucket = bucket;
        String token = credentials.bearerToken();
        this.authorization = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
    }

    @Override
    public String bucketPath() {
        return "/v1/buckets/" + bucket;
    }

    @Override
    public String bucketSettings() {
        return "";
    }

    @Override
    public String filePath(String key, Consistency consistency) {
        return "/v1/files/" + bucket + "/" + key + (consistency == Consistency.LOCAL ? "?consistency=local" : "");
    }

    @Override
    public Copy copy(String from, String to) {
        return new Copy("POST", "/v1/copies", "{\"from\":[" + file(from) + "],\"to\":" + file(to) + "}", "");
    }

    private String file(String key) {
        return "{\"bucket\":\"" + bucket + "\",\"key\":\"" + key + "\"}";
    }

    @Override
    public BulkDelete bulkDelete(List<String> keys) {
        return new BulkDelete(
                "/v1/deletes/" + bucket,
                "Content-Type: application/json\r\n",
                "{\"files\":[\"" + String.join("\",\"", keys) + "\"]}");
    }

    @Override
    public int countDeleted(String body) {
        return HttpApi.between(body, "\"key\":\"", '"').size()
                - HttpApi.between(body, "\"error\":", '{').size();
    }

    @Override
    public String listPath(String prefix, String next, Consistency consistency) {
        return "/v1/files/" + bucket + "?consistency=" + consistency.word() + "&prefix=" + HttpApi.encode(prefix)
                + (next.isEmpty() ? "" : "&after=" + HttpApi.encode(next));
    }

    @Override
    public Client.Page parsePage(String body) {
        return new Client.Page(
                HttpApi.between(body, "\"key\":\"", '"'), String.join("", HttpApi.between(body, "\"next\":\"", '"')));
    }

    @Override
    public String authenticate(String method, String host, String pathAndQuery, String copySource) {
        return authorization;
    }
}

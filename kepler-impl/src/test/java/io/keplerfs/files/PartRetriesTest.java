package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartRetriesTest {
    @Test
    void aRefusedPartIsSentAgainAndACompletionInDoubtKeepsItsId(@TempDir Path directory) throws IOException {
        Path source = Files.writeString(directory.resolve("a"), "abc");
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.inMemory("one", InMemoryNetwork.create()).build())) {
            Bucket bucket = node.cluster().createBucket("files");
            PartUpload real = bucket.partUploads().begin("a", Optional.of(new PartLayout(3)), PutOptions.defaults());
            Set<String> called = new HashSet<>();
            InvocationHandler failingOnce = (self, method, arguments) -> {
                String name = method.getName();
                boolean isFirst = called.add(name);
                if (name.equals("completeFrom")) {
                    return InvocationHandler.invokeDefault(self, method, arguments);
                } else if (name.equals("putAsync") && isFirst) {
                    return CompletableFuture.failedFuture(new UnavailableException("busy"));
                } else if (name.equals("complete") && isFirst) {
                    throw new IndeterminateException(
                            "no answer", ((FileInfo) method.invoke(real, arguments)).version());
                } else if (name.equals("complete")) {
                    assertThat(((PutOptions) arguments[1]).version())
                            .contains(bucket.find("a").orElseThrow().version());
                }
                return method.invoke(real, arguments);
            };
            PartUpload upload = (PartUpload) Proxy.newProxyInstance(
                    PartUpload.class.getClassLoader(), new Class<?>[] {PartUpload.class}, failingOnce);

            upload.completeFrom(source, PutOptions.defaults());

            assertThat(called).contains("putAsync", "complete");
            assertThat(bucket.get("a")).isEqualTo(Files.readAllBytes(source));
        }
    }
}

package io.keplerfs.testcluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.spring.KeplerAutoConfiguration;
import java.net.URI;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Gives a Spring Boot application the S3 endpoint of a test cluster, as docs/java/junit.md shows it. */
@Tag("long")
@KeplerTest(nodes = 1, s3 = true)
@SpringBootTest(properties = "kepler.enabled=false", classes = S3PropertiesTest.Application.class)
@DirtiesContext
class S3PropertiesTest {
    private static S3Access s3;

    @Configuration
    @ImportAutoConfiguration(KeplerAutoConfiguration.class)
    static class Application {
        @Bean
        S3Client client(
                @Value("${spring.cloud.aws.s3.endpoint}") URI endpoint,
                @Value("${spring.cloud.aws.credentials.access-key}") String keyId,
                @Value("${spring.cloud.aws.credentials.secret-key}") String secret) {
            return new S3Client(endpoint, keyId, secret);
        }
    }

    @BeforeAll
    static void start(S3Access access) {
        s3 = access;
    }

    @DynamicPropertySource
    static void properties(DynamicPropertyRegistry registry) {
        registry.add("spring.cloud.aws.s3.endpoint", () -> s3.endpoint());
        registry.add("spring.cloud.aws.credentials.access-key", () -> s3.keyId());
        registry.add("spring.cloud.aws.credentials.secret-key", () -> s3.secret());
    }

    @Test
    void theClientOfTheApplicationOutlivesARestartOfTheOnlyNode(
            @Autowired ApplicationContext context, KeplerTestCluster cluster, @KeplerBucket("reports") Bucket bucket)
            throws Exception {
        bucket.put("q3.txt", new byte[] {'a'});

        cluster.stop(0);
        cluster.startNode(0);

        context.getBean(S3Client.class).get("reports/q3.txt").send().hasBody("a");
        assertThat(context.getBeansOfType(KeplerNode.class)).isEmpty();
    }
}

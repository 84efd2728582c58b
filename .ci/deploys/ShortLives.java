package com.example.files;

import io.keplerfs.spring.KeplerTemplate;
import java.nio.charset.StandardCharsets;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** Turns the example into a broken release or a short job. Both store a file first, so their nodes have met the cluster. */
@Configuration(proxyBeanMethods = false)
class ShortLives {
    @Bean
    @Profile({"broken", "job"})
    ApplicationRunner work(KeplerTemplate kepler) {
        return arguments -> {
            String name = System.getenv("HOSTNAME");
            kepler.bucket("files").put(name, name.getBytes(StandardCharsets.UTF_8));
            Thread.sleep(2000);
            if (arguments.getOptionValues("spring.profiles.active").contains("broken")) {
                throw new IllegalStateException("this release is broken");
            }
        };
    }

    @Bean
    @Profile("job")
    ApplicationListener<ApplicationReadyEvent> end() {
        return ready -> new Thread(() -> System.exit(0)).start();
    }
}

package io.keplerfs.base.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class RenamedDenialsTest {
    private static final RenamedDenials RENAMED = new RenamedDenials("photos", "spare");

    private static boolean denies(Policy policy, String resource) {
        return policy.judge(
                        new AccessRequest(Optional.of("bob"), "s3:GetObject", resource, key -> List.of()),
                        new StepBudget())
                .refuses();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "photos",
                "photos/hr/*",
                "photos*",
                "*",
                "*/hr/*",
                "ph?to*/hr/*",
                "*os/hr/*",
                "*.jpg",
                "p?x/*",
                "photos/${aws:username}/*"
            })
    void theSameKeysAreDeniedUnderTheOtherName(String pattern) {
        for (String element : List.of("Resource", "NotResource")) {
            String text = """
                    {"Statement":{"Effect":"Deny","Principal":"*","Action":"*","%s":"arn:aws:s3:::%s"}}""".formatted(element, pattern);
            Policy renamed =
                    RENAMED.of(text).map(json -> Policy.parse("spare", json)).orElse(Policy.NONE);
            for (String key : List.of("", "/hr/pay", "/a.jpg", "/bob/a", "/photos/hr/pay", "/os/hr/pay")) {
                assertThat(denies(renamed, "spare" + key))
                        .as(element + " " + key)
                        .isEqualTo(denies(Policy.parse("photos", text), "photos" + key));
            }
        }
    }

    @Test
    void aPolicyThatDoesNotParseStillDeniesEverything() {
        assertThat(denies(Policy.parse("spare", RENAMED.of("{").orElseThrow()), "spare/a"))
                .isTrue();
    }
}

package io.keplerfs.spring.mapping;

import io.keplerfs.inner.UploadPath;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import org.springframework.util.StringUtils;

/** A field or a getter that says that it holds keys of the files in a folder. */
public record Mark(Class<?> owner, String attribute, UploadPath folder) {
    static String attributeOf(Member member) {
        return member instanceof Method && member.getName().matches("get\\p{Lu}.*")
                ? StringUtils.uncapitalizeAsProperty(member.getName().substring("get".length()))
                : member.getName();
    }

    @Override
    public String toString() {
        return owner.getName() + "." + attribute;
    }
}

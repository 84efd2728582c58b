package io.keplerfs.micrometer;

import io.keplerfs.BucketInfo;
import io.keplerfs.Conflict;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.inner.PathChange;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import org.jspecify.annotations.Nullable;

/** The bucket and the key that a call or a handle is about. Each is empty if there is none. */
record Subject(String bucket, String key) {
    static final Subject NONE = new Subject("", "");

    /** Adds what the arguments of a call say. A copy or a move is about its target. */
    Subject with(Method method, @Nullable Object[] arguments) {
        Subject subject = this;
        Parameter[] parameters = method.getParameters();
        for (int i = 0; i < parameters.length; i++) {
            subject = subject.with(parameters[i], arguments[i]);
        }
        return subject;
    }

    private Subject with(Parameter parameter, @Nullable Object argument) {
        if (argument instanceof BucketInfo seen) {
            return new Subject(seen.name(), key);
        } else if (argument instanceof FileInfo seen) {
            return new Subject(bucket, seen.key());
        } else if (argument instanceof Conflict conflict) {
            return new Subject(bucket, conflict.loser().key());
        } else if (argument instanceof PathChange.Move move) {
            return new Subject(bucket, move.targetKey());
        } else if (argument instanceof String text) {
            boolean ofCluster = parameter.getDeclaringExecutable().getDeclaringClass() == KeplerCluster.class;
            return switch (parameter.getName()) {
                case "bucket" -> new Subject(text, key);
                case "name" -> ofCluster ? new Subject(text, key) : this;
                // Without a bucket, a key would be an access key or an encryption key.
                case "key", "to" -> bucket.isEmpty() ? this : new Subject(bucket, text);
                default -> this;
            };
        }
        return this;
    }
}

package io.keplerfs.base.encryption;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimaps;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.KeyNames;
import io.keplerfs.text.PathText;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * The named keys of S3_KEY_FILE, which wrap the data keys of files.
 *
 * <pre>
 * # name    32 bytes in base64
 * default   3q2+7w...=
 * payroll   yv66vg...=
 * payroll   /u36zg...=
 * </pre>
 *
 * <p>The first key of a name wraps, and all of its keys unwrap. So every node can learn a new key before any node uses it.
 */
public record KeyFile(Path file) implements EncryptionKeyProvider {
    private static final Pattern LINE = Pattern.compile("([!-~]{1,255})\\s+([\"']?)([A-Za-z0-9+/]{43}=)\\2(\\s+#.*)?");

    /** @throws IllegalArgumentException if the file cannot be read or is malformed. The message holds nothing of a key */
    @Override
    public Map<String, List<SecretKey>> keys() {
        try {
            return parse(TextFile.read(file).lines().toList(), "S3_KEY_FILE " + file);
        } catch (IOException unreadable) {
            checkArgument(
                    KeyNames.withoutKeys(file.toString()).equals(file.toString())
                            && !PathText.mayBeSecret(file.toString()),
                    "S3_KEY_FILE needs the path of a file with the keys, and has what looks like a key");
            throw new IllegalArgumentException("S3_KEY_FILE " + file + " cannot be read: " + unreadable, unreadable);
        }
    }

    private static Map<String, List<SecretKey>> parse(List<String> lines, String source) {
        ImmutableListMultimap.Builder<String, SecretKey> keys = ImmutableListMultimap.builder();
        for (int at = 0; at < lines.size(); at++) {
            String line = Words.trim(lines.get(at));
            if (!line.isEmpty() && !line.startsWith("#")) {
                Matcher fields = LINE.matcher(line);
                checkArgument(
                        fields.matches(),
                        "line %s of %s needs a name, a blank, and a key as 'openssl rand -base64 32' prints it",
                        at + 1,
                        source);
                keys.put(fields.group(1), new SecretKeySpec(Base64.getDecoder().decode(fields.group(3)), "AES"));
            }
        }
        Map<String, List<SecretKey>> parsed = Multimaps.asMap(keys.build());
        checkArgument(
                parsed.containsKey(EncryptionRule.DEFAULT_KEY),
                "%s needs a key with the name '%s', for SSE-S3",
                source,
                EncryptionRule.DEFAULT_KEY);
        return parsed;
    }
}

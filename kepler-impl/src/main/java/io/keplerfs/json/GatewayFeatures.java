package io.keplerfs.json;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What each response of a gateway tells a client about newer routes. So the client need not find out with a write, whose outcome would be
 * unknown if a proxy lost the refusal.
 *
 * <p>The header has the names of the features, separated by spaces. A proxy may still block the routes of file systems.
 * So before the client first uses one at an address, it sends {@code {"probe":true}}, which a node refuses with
 * 400.
 *
 * @param appends whether all nodes of the cluster have the route of appends
 * @param paths whether all nodes run the changes of file systems, and the caller's key may both read and write
 * @param fileIds whether an append or an edit keeps the id of its file
 */
public record GatewayFeatures(boolean appends, boolean paths, boolean fileIds) {
    public static final String HEADER = "X-Kepler-Features";
    public static final GatewayFeatures NONE = new GatewayFeatures(false, false, false);

    /** Ignores the words of newer releases. */
    public static GatewayFeatures parse(@Nullable String header) {
        List<String> words = wordsOf(header);
        return new GatewayFeatures(words.contains("appends"), words.contains("paths"), words.contains("file-ids"));
    }

    /** Whether the gateway answers in frames if it is asked to. */
    public static boolean hasFrames(@Nullable String header) {
        return wordsOf(header).contains("frames");
    }

    private static List<String> wordsOf(@Nullable String header) {
        return header == null ? List.of() : List.of(header.split(" ", -1));
    }

    public String asHeader() {
        return (appends ? "appends " : "") + (paths ? "paths " : "") + (fileIds ? "file-ids " : "") + "frames";
    }
}

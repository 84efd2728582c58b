package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An element of an XML document. It has either text or children, as everywhere in S3.
 *
 * <p>The builders leave out what is null, so that a document with optional parts is one expression.
 *
 * @param name without a namespace
 * @param attributes written in this order. Parsed attributes lose their prefix: {@code xsi:type} becomes {@code type}
 */
public record Xml(String name, Map<String, String> attributes, String text, List<Xml> children) {
    public static final String DECLARATION = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
    public static final String NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/";
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    public Xml {
        children = List.copyOf(children);
    }

    /** Parses a document. Throws {@link MalformedXmlException} unless it is well-formed and has this root. */
    public static Xml parse(byte[] document, String root) {
        Xml parsed = parse(document);
        if (!parsed.name.equals(root)) {
            throw new MalformedXmlException("the root element must be " + root + ", not " + parsed.name);
        }
        return parsed;
    }

    public static Xml parse(byte[] document) {
        return XmlParser.parse(document);
    }

    public static Xml of(String name, @Nullable Xml... children) {
        return of(name, Arrays.stream(children).filter(Objects::nonNull).toList());
    }

    public static Xml of(String name, List<Xml> children) {
        return new Xml(name, Map.of(), "", children);
    }

    /** An element with text. An {@link Instant} is cut to seconds, as at AWS, so that it equals the date in a header. */
    public static Xml leaf(String name, Object value) {
        return new Xml(
                name,
                Map.of(),
                value instanceof Instant instant ? time(instant.truncatedTo(ChronoUnit.SECONDS)) : value.toString(),
                List.of());
    }

    /** A time as S3 writes it in documents, cut to milliseconds. */
    public static String time(Instant instant) {
        return TIME.format(instant);
    }

    /** Appends a {@link #leaf}, unless the value is null. */
    public Xml with(String childName, @Nullable Object value) {
        return value == null ? this : with(leaf(childName, value));
    }

    public Xml with(@Nullable Xml child) {
        return child == null ? this : withAll(List.of(child));
    }

    public Xml withAll(Collection<Xml> more) {
        List<Xml> all = new ArrayList<>(children);
        all.addAll(more);
        return new Xml(name, attributes, text, all);
    }

    public Xml withAttribute(String attribute, String value) {
        Map<String, String> all = new LinkedHashMap<>(attributes);
        all.put(attribute, value);
        return new Xml(name, all, text, children);
    }

    public List<Xml> children(String childName) {
        return children.stream().filter(child -> child.name.equals(childName)).toList();
    }

    /** The first child with this name. */
    public Optional<Xml> child(String childName) {
        return children.stream().filter(child -> child.name.equals(childName)).findFirst();
    }

    /** The text of the first child with this name, with all its white space. */
    public Optional<String> text(String childName) {
        return child(childName).map(Xml::text);
    }

    /** Whether the child with this name says true. A missing one does not. Throws {@link MalformedXmlException} for any other word. */
    public boolean isTrue(String childName) {
        return switch (text(childName).orElse("false").strip().toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new MalformedXmlException(childName + " must be true or false");
        };
    }

    /** Throws {@link MalformedXmlException} if the element lacks this child. */
    public Xml required(String childName) {
        return child(childName).orElseThrow(() -> new MalformedXmlException(name + " needs the element " + childName));
    }

    /** The document with this root in the namespace of S3, as results are sent. */
    public byte[] toDocument() {
        return withAttribute("xmlns", NAMESPACE).toPlainDocument();
    }

    /** The document without a namespace, as errors are sent. */
    public byte[] toPlainDocument() {
        return (DECLARATION + this).getBytes(UTF_8);
    }

    /** The element without a declaration. {@link #parse} reads it back. */
    @Override
    public String toString() {
        StringBuilder out = new StringBuilder(256);
        write(out);
        return out.toString();
    }

    private void write(StringBuilder out) {
        out.append('<').append(name);
        attributes.forEach((attribute, value) -> {
            out.append(' ').append(attribute).append("=\"");
            escape(value, out);
            out.append('"');
        });
        out.append('>');
        escape(text, out);
        children.forEach(child -> child.write(out));
        out.append("</").append(name).append('>');
    }

    /** XML 1.0 has no way to write most control characters. They are written as references, as AWS does. */
    private static void escape(String value, StringBuilder out) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            switch (c) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '"' -> out.append("&quot;");
                default -> {
                    if (c < ' ' || c >= 0xFFFE) {
                        out.append("&#x").append(Integer.toHexString(c)).append(';');
                    } else {
                        out.append(c);
                    }
                }
            }
        }
    }
}

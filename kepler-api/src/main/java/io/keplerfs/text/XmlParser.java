package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.MissingResourceException;
import java.util.regex.Pattern;
import javax.xml.XMLConstants;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** Reads one document that anybody may have written. It accepts no DTD, and so no entities and no other files. */
final class XmlParser {
    /** The deepest document of S3 has six levels. */
    private static final int MAX_DEPTH = 10;

    /** Completing 10,000 parts with checksums takes 40,000. Without a limit, each 4 bytes could become an object. */
    private static final int MAX_ELEMENTS_AND_ATTRIBUTES = 60_000;

    /** The parser reads all attributes of an element in one step, and compares them with each other. */
    private static final int MAX_ATTRIBUTES_OF_ELEMENT = 16;
    /** Four times the longest key. An answer may repeat a text. */
    private static final int MAX_TEXT_LENGTH = 4096;

    /** The JDK tells of that limit only by this code in its message, in every language. */
    private static final String TOO_MANY_ATTRIBUTES = "JAXP00010002";

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    /** What is left of a name must be a name too, so that a stored document can be read back. */
    private static final Pattern LOCAL_NAME = Pattern.compile("[A-Za-z_][^:]*");

    private final XMLStreamReader reader;
    private int count;

    private XmlParser(XMLStreamReader reader) {
        this.reader = reader;
    }

    static Xml parse(byte[] document) {
        try {
            // The parser would print bytes that are not UTF-8 to System.err.
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(document)).toString();
            // Comments and processing instructions cost memory too, and the parser skips some of them unseen.
            if (text.chars().filter(c -> c == '<').count() > 2 * MAX_ELEMENTS_AND_ATTRIBUTES) {
                throw tooManyElements();
            }
            String markup = text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
            return new XmlParser(factory().createXMLStreamReader(new StringReader(markup.stripLeading()))).document();
        } catch (XMLStreamException | CharacterCodingException | MissingResourceException malformed) {
            // The last one comes from a JDK that lacks the message for a bad character in a DTD.
            if (String.valueOf(malformed.getMessage()).contains(TOO_MANY_ATTRIBUTES)) {
                throw new MalformedXmlException("an element may have " + MAX_ATTRIBUTES_OF_ELEMENT + " attributes");
            }
            throw new MalformedXmlException("the body is not well-formed XML in UTF-8 without a DTD", malformed);
        }
    }

    private static XMLInputFactory factory() {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory(); // not the one of the application
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        // Declarations of namespaces would escape the limit on attributes, and each name would be looked up among them
        // all.
        factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
        factory.setProperty("jdk.xml.elementAttributeLimit", MAX_ATTRIBUTES_OF_ELEMENT);
        return factory;
    }

    private static MalformedXmlException tooManyElements() {
        return new MalformedXmlException(
                "a document may have " + MAX_ELEMENTS_AND_ATTRIBUTES + " elements and attributes");
    }

    private Xml document() throws XMLStreamException {
        if ("1.1".equals(reader.getVersion())) {
            throw new XMLStreamException(
                    "XML 1.1 allows characters that could not be read back from a stored document");
        }
        reader.nextTag();
        Xml root = element(1);
        while (reader.hasNext()) {
            reader.next();
        }
        return root;
    }

    private Xml element(int depth) throws XMLStreamException {
        count += 1 + reader.getAttributeCount();
        if (depth > MAX_DEPTH) {
            throw new MalformedXmlException("a document may have " + MAX_DEPTH + " levels");
        } else if (count > MAX_ELEMENTS_AND_ATTRIBUTES) {
            throw tooManyElements();
        }
        String name = withoutPrefix(reader.getLocalName());
        Map<String, String> attributes = attributes();
        StringBuilder text = new StringBuilder();
        List<Xml> children = new ArrayList<>();
        for (int event = reader.next(); event != XMLStreamConstants.END_ELEMENT; event = reader.next()) {
            if (event == XMLStreamConstants.START_ELEMENT) {
                children.add(element(depth + 1));
            } else if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                text.append(reader.getText());
            }
        }
        return new Xml(name, attributes, children.isEmpty() ? limited(text) : "", children);
    }

    private Map<String, String> attributes() throws XMLStreamException {
        Map<String, String> attributes = new HashMap<>();
        for (int i = 0; i < reader.getAttributeCount(); i++) {
            String name = withoutPrefix(reader.getAttributeLocalName(i));
            if (!name.equals(XMLConstants.XMLNS_ATTRIBUTE)
                    && !XMLConstants.XMLNS_ATTRIBUTE.equals(reader.getAttributePrefix(i))) {
                attributes.put(name, limited(reader.getAttributeValue(i)));
            }
        }
        return Map.copyOf(attributes);
    }

    private static String withoutPrefix(String name) throws XMLStreamException {
        String local = name.substring(name.indexOf(':') + 1);
        if (!LOCAL_NAME.matcher(local).matches()) {
            throw new XMLStreamException("a name is malformed");
        }
        return local;
    }

    private static String limited(CharSequence text) {
        if (text.length() > MAX_TEXT_LENGTH) {
            throw new MalformedXmlException("a text may have " + MAX_TEXT_LENGTH + " characters");
        }
        return text.toString();
    }
}

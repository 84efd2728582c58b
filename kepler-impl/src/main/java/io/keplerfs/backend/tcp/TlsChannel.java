package io.keplerfs.backend.tcp;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.spi.Peer;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/**
 * Speaks TLS 1.3 on a blocking channel. After the handshake, one thread may read while another one writes.
 *
 * <p>For maintainers: an SSLSocket needs a system call for each record that it writes and two for each that it reads, and its
 * close waits for a stalled writer. This class moves several records in one call, and closes only the socket. It needs no
 * close_notify, because frames have lengths.
 */
final class TlsChannel implements ByteChannel {
    /** The first byte that either end sends. */
    static final byte HANDSHAKE_RECORD = 0x16;
    /** u8 type, u16 version, u16 length of the rest. */
    static final int HEADER_BYTES = 5;

    /** 16 KiB of content, with room for header, padding and tag. */
    private static final int RECORD_BYTES = 17 << 10;
    /** Holds a full buffer of the {@link FrameWriter}. */
    private static final int BUFFER_BYTES = 4 * RECORD_BYTES;

    private final ByteChannel socket;
    private final SSLEngine engine;
    private final ByteBuffer incoming = ByteBuffer.allocate(BUFFER_BYTES).flip();
    private final ByteBuffer outgoing = ByteBuffer.allocate(BUFFER_BYTES);
    /** The content of a record for which the reader had no room. */
    private final ByteBuffer spare = ByteBuffer.allocate(RECORD_BYTES).flip();

    private TlsChannel(ByteChannel socket, SSLEngine engine, SSLParameters parameters) throws SSLException {
        this.socket = socket;
        this.engine = engine;
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"});
        engine.setSSLParameters(parameters);
        engine.beginHandshake();
    }

    /** Prepares the first record for {@link #flush}. The socket may be connected later. */
    static TlsChannel ofCaller(ByteChannel socket, TlsIdentity identity, Peer peer, String ticket) throws IOException {
        SSLEngine engine = identity.newContext().createSSLEngine(peer.host(), peer.transferPort());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(new String[] {ticket});
        TlsChannel channel = new TlsChannel(socket, engine, parameters);
        channel.wrap(ByteBuffer.allocate(0));
        return channel;
    }

    static TlsChannel ofCalled(ByteChannel socket, TlsIdentity identity) throws IOException {
        SSLEngine engine = identity.newContext().createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setNeedClientAuth(true);
        return new TlsChannel(socket, engine, parameters);
    }

    /** Returns the length of the record at the position, or of its header while that is incomplete. */
    static int recordBytes(ByteBuffer bytes) {
        return HEADER_BYTES
                + (bytes.remaining() < HEADER_BYTES ? 0 : bytes.getChar(bytes.position() + HEADER_BYTES - Short.BYTES));
    }

    /** @param received bytes that were read from the socket before */
    void handshake(ByteBuffer received) throws IOException {
        incoming.clear().put(received).flip();
        try {
            while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
                switch (engine.getHandshakeStatus()) {
                    case NEED_TASK -> engine.getDelegatedTask().run();
                    case NEED_WRAP -> wrap(ByteBuffer.allocate(0));
                    default -> {
                        flush();
                        if (!awaitRecord()) {
                            throw new EOFException("connection ended during the TLS handshake");
                        }
                        unwrapToSpare();
                    }
                }
            }
            flush();
        } catch (SSLException failed) {
            sendAlert(failed);
            throw failed;
        }
    }

    /** Tells the other end why the handshake failed, for its log. */
    private void sendAlert(SSLException failure) {
        try {
            engine.wrap(ByteBuffer.allocate(0), outgoing);
            flush();
        } catch (IOException gone) {
            failure.addSuppressed(gone);
        }
    }

    /** Returns the SHA-256 of the caller's certificate, followed by that of the called node, as this end has seen them. */
    byte[] certificateHashes() throws SSLException {
        SSLSession session = engine.getSession();
        if (session.getLocalCertificates() == null) {
            throw new SSLException("it accepts no certificate from the authority of this node");
        }
        byte[] own = hash(session.getLocalCertificates()[0]);
        byte[] other = hash(session.getPeerCertificates()[0]);
        return engine.getUseClientMode() ? Bytes.concat(own, other) : Bytes.concat(other, own);
    }

    private static byte[] hash(Certificate certificate) throws SSLException {
        try {
            return Hashing.sha256().hashBytes(certificate.getEncoded()).asBytes();
        } catch (CertificateEncodingException damaged) {
            throw new SSLException("a certificate is damaged", damaged);
        }
    }

    /** Waits for one byte or more, and returns the content of one record at most. */
    @Override
    public int read(ByteBuffer into) throws IOException {
        while (!spare.hasRemaining()) {
            if (!awaitRecord()) {
                return -1;
            }
            if (into.remaining() < recordBytes(incoming)) {
                unwrapToSpare();
            } else {
                int count = unwrap(into);
                if (count > 0) {
                    return count;
                }
            }
        }
        int count = Math.min(spare.remaining(), into.remaining());
        into.put(spare.array(), spare.position(), count);
        spare.position(spare.position() + count);
        return count;
    }

    /** Returns false if the socket ends first. */
    private boolean awaitRecord() throws IOException {
        while (incoming.remaining() < recordBytes(incoming)) {
            if (recordBytes(incoming) > RECORD_BYTES) {
                throw new SSLException("a TLS record cannot have " + recordBytes(incoming) + " bytes");
            }
            int count = socket.read(incoming.compact());
            incoming.flip();
            if (count < 0) {
                return false;
            }
        }
        return true;
    }

    private void unwrapToSpare() throws SSLException {
        unwrap(spare.compact());
        spare.flip();
    }

    /** If the record asks for new keys, the engine answers with the next write. */
    private int unwrap(ByteBuffer into) throws SSLException {
        return requireProgress(engine.unwrap(incoming, into)).bytesProduced();
    }

    /** Writes as many bytes as fit into one system call. */
    @Override
    public int write(ByteBuffer bytes) throws IOException {
        int before = bytes.remaining();
        while (bytes.hasRemaining() && outgoing.remaining() >= RECORD_BYTES) {
            wrap(bytes);
        }
        flush();
        return before - bytes.remaining();
    }

    private void wrap(ByteBuffer bytes) throws SSLException {
        requireProgress(engine.wrap(bytes, outgoing));
    }

    /** No bytes of a peer may make a thread spin. */
    private static SSLEngineResult requireProgress(SSLEngineResult result) throws SSLException {
        if (result.getStatus() != Status.OK || result.bytesConsumed() + result.bytesProduced() == 0) {
            throw new SSLException("TLS has ended: " + result.getStatus() + ", " + result.getHandshakeStatus());
        }
        return result;
    }

    void flush() throws IOException {
        outgoing.flip();
        while (outgoing.hasRemaining()) {
            socket.write(outgoing);
        }
        outgoing.clear();
    }

    @Override
    public boolean isOpen() {
        return socket.isOpen();
    }

    /** Thread-safe. Never waits, and wakes the reader and the writer. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}

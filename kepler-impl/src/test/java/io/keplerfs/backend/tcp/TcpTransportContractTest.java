package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Transport;
import io.keplerfs.spi.contract.TransportContract;
import java.security.SecureRandom;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

@Tag("long")
class TcpTransportContractTest extends TransportContract {
    @Override
    protected Transport newTransport() {
        return new TcpTransport(System::nanoTime, new SecureRandom(), Optional.empty());
    }
}

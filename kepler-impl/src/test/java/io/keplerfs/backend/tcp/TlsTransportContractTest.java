package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Transport;
import io.keplerfs.spi.contract.TransportContract;
import org.junit.jupiter.api.Tag;

@Tag("long")
class TlsTransportContractTest extends TransportContract {
    @Override
    protected Transport newTransport() {
        return new AlwaysTlsTransport();
    }
}

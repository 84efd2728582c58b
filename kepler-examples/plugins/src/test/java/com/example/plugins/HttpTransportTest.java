package com.example.plugins;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.contract.TransportContract;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;

class HttpTransportTest extends TransportContract {
    private final List<HttpServer> servers = new CopyOnWriteArrayList<>();

    @Override
    protected Transport newTransport() throws IOException {
        HttpServer web = Main.webServer(0);
        servers.add(web);
        web.start();
        return new HttpTransport(web);
    }

    @Override
    protected boolean ownsPort() {
        return false;
    }

    @Override
    @AfterEach
    protected void closeNodes() {
        super.closeNodes();
        servers.forEach(web -> web.stop(0));
    }
}

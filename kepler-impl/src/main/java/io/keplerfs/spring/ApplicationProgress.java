package io.keplerfs.spring;

import io.keplerfs.node.HostedNode;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;

/**
 * Tells the node when its application has started, and when it stops. So a start that fails adds no owner, and the hand-over runs beside
 * the graceful shutdown of the web server. Events of child contexts, such as that of the management port, do not count.
 */
record ApplicationProgress(ApplicationContext context, HostedNode node) implements SmartApplicationListener {
    @Override
    public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
        return ContextRefreshedEvent.class.isAssignableFrom(type)
                || type == ApplicationReadyEvent.class
                || type == ContextClosedEvent.class;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ApplicationReadyEvent ready && context.equals(ready.getApplicationContext())) {
            node.hostIsReady();
        } else if (event instanceof ContextClosedEvent && context.equals(event.getSource())) {
            node.hostStops();
        } else if (event instanceof ContextRefreshedEvent && context.equals(event.getSource())) {
            // Only SpringApplication has runners, and publishes an event after them.
            if (context.containsLocalBean("springApplicationArguments")) {
                node.hostRunsTasks();
            } else {
                node.hostIsReady();
            }
        }
    }
}

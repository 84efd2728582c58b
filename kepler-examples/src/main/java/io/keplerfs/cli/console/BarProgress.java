package io.keplerfs.cli.console;

import java.io.PrintStream;
import java.util.Map;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;

/** Shows a progress bar with rate and remaining time on a terminal. */
final class BarProgress implements Progress {
    private static final int DEFAULT_WIDTH = 100;
    private static final long MEGABYTE = 1_000_000;

    private final ProgressBar bar;
    private final PrintStream err;
    private final int width;

    BarProgress(String task, long totalBytes, PrintStream err, Map<String, String> variables) {
        this.err = err;
        this.width = width(variables);
        bar = new ProgressBarBuilder()
                .setTaskName(task)
                .setInitialMax(totalBytes)
                .setUnit(" MB", MEGABYTE)
                .showSpeed()
                .setStyle(ProgressBarStyle.ASCII)
                .setUpdateIntervalMillis(200)
                .setConsumer(new ConsoleProgressBarConsumer(err, width))
                .build();
    }

    /** Reads the exported COLUMNS. To ask the terminal itself would need a native library. */
    private static int width(Map<String, String> variables) {
        String columns = variables.getOrDefault("COLUMNS", "");
        return columns.matches("[1-9][0-9]{1,3}") ? Integer.parseInt(columns) : DEFAULT_WIDTH;
    }

    @Override
    public void moved(long bytes) {
        bar.stepBy(bytes);
    }

    @Override
    public void remark(String text) {
        bar.setExtraMessage(" " + text);
    }

    @Override
    public void clearLine() {
        err.print("\r" + " ".repeat(width - 1) + "\r");
    }

    @Override
    public void close() {
        bar.close();
    }
}

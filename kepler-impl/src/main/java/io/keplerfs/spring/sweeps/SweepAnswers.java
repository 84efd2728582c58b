package io.keplerfs.spring.sweeps;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.text.Excerpt;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Shows sweeps to the health indicator and the actuator, and runs them for the actuator. Each answer has one entry for each sweeper. */
public record SweepAnswers(Map<String, UploadSweeper> sweepers) {
    /** It has no lists of keys, because anybody may be able to read it. */
    public Map<String, Object> lastSweeps() {
        Map<String, Object> answer = new TreeMap<>();
        sweepers.forEach((name, sweeper) -> answer.put(
                name, sweeper.lastSweep().map(last -> counts(sweeper, last)).orElse(Map.of("path", sweeper.path()))));
        return answer;
    }

    public SweepAnswers only(String name) throws NotFoundException {
        UploadSweeper sweeper = sweepers.get(name);
        if (sweeper == null) {
            throw new NotFoundException(
                    "kepler.uploads has no entry '" + Excerpt.of(name) + "'. It has " + sweepers.keySet());
        }
        return new SweepAnswers(Map.of(name, sweeper));
    }

    public Map<String, Object> run(String action) throws KeplerException {
        if (sweepers.isEmpty()) {
            throw new NotFoundException("nothing is swept, because kepler.uploads is not set");
        } else if (action.equals("confirm") && sweepers.size() > 1) {
            throw new InvalidRequestException(
                    "confirm one sweep at a time. Add one of " + sweepers.keySet() + " to the path of the request");
        }
        Map<String, Object> answer = new TreeMap<>();
        for (Map.Entry<String, UploadSweeper> entry : sweepers.entrySet()) {
            SweepReport report = run(entry.getValue(), action);
            Map<String, Object> fields = counts(entry.getValue(), report);
            fields.put("unusedKeys", report.unusedKeys());
            fields.put("unclaimedKeys", report.unclaimedKeys());
            fields.put("restoredKeys", report.restoredKeys());
            fields.put("deletedKeys", report.deletedKeys());
            fields.put("missingKeys", report.missingKeys());
            fields.put("askedForKeys", report.askedForKeys());
            fields.put("erasedKeys", report.erasedKeys());
            fields.put("heldKeys", report.heldKeys());
            fields.put("sparedKeys", report.sparedKeys());
            fields.put("unconfirmedErasures", report.unconfirmedErasures());
            answer.put(entry.getKey(), fields);
        }
        return answer;
    }

    private static SweepReport run(UploadSweeper sweeper, String action) throws KeplerException {
        try {
            return switch (action) {
                case "sweep" -> sweeper.sweep();
                case "dry-run" -> sweeper.dryRun();
                case "confirm" -> sweeper.confirm();
                default ->
                    throw new InvalidRequestException(
                            "there is no action '" + Excerpt.of(action) + "'. Choose sweep, dry-run or confirm");
            };
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("the sweep was interrupted. Repeat the call", interrupted);
        }
    }

    private static Map<String, Object> counts(UploadSweeper sweeper, SweepReport report) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("path", sweeper.path());
        fields.put("time", report.time().toString());
        fields.put("millis", report.duration().toMillis());
        report.problem().ifPresent(problem -> fields.put("problem", problem));
        fields.put("files", report.files());
        fields.put("unused", report.unused());
        fields.put("unclaimed", report.unclaimed());
        fields.put("trashed", report.trashed());
        fields.put("restored", report.restored());
        fields.put("deleted", report.deleted());
        fields.put("missing", report.missing());
        fields.put("askedFor", report.askedFor());
        fields.put("erased", report.erased());
        fields.put("held", report.held());
        fields.put("spared", report.spared());
        fields.put("openErasures", report.openErasures());
        fields.put("trashFiles", report.trashFiles());
        fields.put("trashBytes", report.trashBytes());
        return fields;
    }
}

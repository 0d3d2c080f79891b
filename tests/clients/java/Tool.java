import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;

/** Runs a Kafka command-line tool in this process, emulating its shell script. */
final class Tool {
    interface Main {
        void main(String[] arguments) throws Exception;
    }

    /** A tool's exit code and output. */
    record Result(int code, String text) {}

    /** Thrown when a tool tries to exit the process. */
    private static final class Exited extends RuntimeException {
        private static final long serialVersionUID = 1;

        Exited() {
            super(null, null, false, false);
        }
    }

    private Tool() {}

    /** Runs a tool. If `errors` is true, the output includes stderr. */
    static Result run(Main main, boolean errors, String... arguments) throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream to = new PrintStream(printed, true, StandardCharsets.UTF_8);
        // A tool may catch the exception from its own exit, print it and exit again. Its script
        // would see only the first exit and the output before it.
        int[] first = {-1};
        String[] before = {""};
        Exit.Procedure stop = (code, message) -> {
            if (first[0] == -1) {
                first[0] = code;
                before[0] = printed.toString(StandardCharsets.UTF_8);
            }
            throw new Exited();
        };
        Exit.setExitProcedure(stop);
        Exit.setHaltProcedure(stop);
        // Run a tool's shutdown hooks, such as flushing its producer, before the next tool starts.
        List<Runnable> hooks = new ArrayList<>();
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        PrintStream out = System.out;
        PrintStream err = System.err;
        System.setOut(to);
        if (errors) System.setErr(to);
        try {
            main.main(arguments);
        } catch (Exited exited) {
            // The exit code is in `first`.
        } finally {
            if (first[0] != -1) printed.reset();
            hooks.forEach(Runnable::run);
            System.setOut(out);
            System.setErr(err);
        }
        return new Result(Math.max(first[0], 0), before[0] + printed.toString(StandardCharsets.UTF_8));
    }
}

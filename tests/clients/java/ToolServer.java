import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Runs Kafka command-line tools sequentially in one JVM, to save startup time. Each stdin line is a
 * class name and its arguments, separated by tabs. The response is a line with the exit code and
 * output length in bytes, followed by the output.
 */
public final class ToolServer {
    private ToolServer() {}

    public static void main(String[] none) throws Exception {
        PrintStream out = System.out;
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split("\t", -1);
            Tool.Result result = run(words[0], Arrays.copyOfRange(words, 1, words.length));
            byte[] text = result.text().getBytes(StandardCharsets.UTF_8);
            out.print(result.code() + " " + text.length + "\n");
            out.write(text);
            out.flush();
        }
        Runtime.getRuntime().halt(0);
    }

    private static Tool.Result run(String name, String[] arguments) {
        try {
            var main = Class.forName(name).getMethod("main", String[].class);
            return Tool.run(given -> {
                try {
                    main.invoke(null, (Object) given);
                } catch (InvocationTargetException thrown) {
                    if (thrown.getCause() instanceof Exception exception) throw exception;
                    throw thrown;
                }
            }, true, arguments);
        } catch (Exception error) {
            // Behave like an uncaught exception in main.
            return new Tool.Result(1, error + "\n");
        }
    }
}

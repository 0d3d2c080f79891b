package klamm;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs blocking calls on klamm's own threads, because the test may occupy the common pool. */
final class Background {
  private static final ExecutorService THREADS = Executors.newCachedThreadPool(Background::daemon);

  private Background() {}

  static <T> Future<T> submit(Callable<T> call) {
    return THREADS.submit(call);
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "klamm");
    thread.setDaemon(true);
    return thread;
  }
}

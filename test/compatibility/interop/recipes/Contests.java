import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryForever;

/**
 * Curator's lock, semaphore and elections, contended for until the standard input ends, each by a thread
 * with a client of its own. Whoever holds one writes `begin curator` and `end curator` to its file, to
 * which all clients append. Arguments: hosts, the folder of the files.
 */
public final class Contests {
    private static final CountDownLatch OVER = new CountDownLatch(1);

    public static void main(String[] args) throws Exception {
        List<Thread> threads = new ArrayList<>();
        for (String contest : List.of("lock", "semaphore", "latch", "selector")) {
            Thread thread = new Thread(() -> {
                try {
                    contend(args[0], args[1], contest);
                } catch (Exception e) {
                    e.printStackTrace();
                    System.exit(1);
                }
            });
            threads.add(thread);
            thread.start();
        }
        while (System.in.read() >= 0) {}
        OVER.countDown();
        for (Thread thread : threads) thread.join();
    }

    private static void contend(String hosts, String folder, String contest) throws Exception {
        // Its elections go on for as long as the session lives, as its locks do.
        CuratorFramework client = CuratorFrameworkFactory.builder()
            .connectString(hosts).sessionTimeoutMs(15_000).connectionTimeoutMs(15_000).retryPolicy(new RetryForever(50))
            .connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy()).build();
        try (client; FileOutputStream out = new FileOutputStream(folder + "/" + contest, true)) {
            client.start();
            client.blockUntilConnected();
            long session = client.getZookeeperClient().getZooKeeper().getSessionId();
            String path = "/contests/" + contest;
            switch (contest) {
                case "lock" -> lock(client, path, out);
                case "semaphore" -> semaphore(client, path, out);
                case "latch" -> latch(client, path, out);
                default -> selector(client, path, out);
            }
            if (client.getZookeeperClient().getZooKeeper().getSessionId() != session) throw new IllegalStateException(contest + " has lost its session");
        }
    }

    private static boolean goesOn() {
        return OVER.getCount() > 0;
    }

    private static void lock(CuratorFramework client, String path, FileOutputStream out) throws Exception {
        InterProcessMutex mutex = new InterProcessMutex(client, path);
        while (goesOn()) {
            mutex.acquire();
            hold(out);
            mutex.release();
        }
    }

    private static void semaphore(CuratorFramework client, String path, FileOutputStream out) throws Exception {
        InterProcessSemaphoreV2 semaphore = new InterProcessSemaphoreV2(client, path, 2);
        while (goesOn()) {
            Lease lease = semaphore.acquire();
            hold(out);
            semaphore.returnLease(lease);
        }
    }

    private static void latch(CuratorFramework client, String path, FileOutputStream out) throws Exception {
        while (goesOn()) {
            try (LeaderLatch latch = new LeaderLatch(client, path, "curator")) {
                latch.start();
                latch.await();
                hold(out);
            }
        }
    }

    private static void selector(CuratorFramework client, String path, FileOutputStream out) throws Exception {
        LeaderSelectorListenerAdapter listener = new LeaderSelectorListenerAdapter() {
            @Override
            public synchronized void takeLeadership(CuratorFramework leading) throws Exception {
                if (goesOn()) hold(out);
            }
        };
        try (LeaderSelector selector = new LeaderSelector(client, path, listener)) {
            selector.setId("curator");
            selector.autoRequeue();
            selector.start();
            OVER.await();
            // Its work ends before its session. An election that is closed does not wait for that.
            synchronized (listener) {}
        }
    }

    /** One write for each line: lines of several processes do not mix. */
    private static void hold(FileOutputStream out) throws IOException, InterruptedException {
        out.write("begin curator\n".getBytes(StandardCharsets.UTF_8));
        Thread.sleep(2);
        out.write("end curator\n".getBytes(StandardCharsets.UTF_8));
    }
}

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.retry.RetryForever;

/**
 * Curator's barriers and counters. Lines of the standard input tell what to do, and each is answered
 * with a line when it is done: `set PATH`, `wait PATH`, which prints whether the barrier has fallen in
 * 100 ms, `enter PATH SIZE`, `leave`, `add PATH TIMES` and `addLong PATH TIMES`, which print the number.
 * Argument: hosts.
 */
public final class Together {
    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], 10_000, 10_000, new RetryForever(50))) {
            client.start();
            client.blockUntilConnected();
            DistributedDoubleBarrier barrier = null;
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ");
                Object answer = words[0];
                switch (words[0]) {
                    case "set" -> new DistributedBarrier(client, words[1]).setBarrier();
                    case "wait" -> answer = new DistributedBarrier(client, words[1]).waitOnBarrier(100, TimeUnit.MILLISECONDS);
                    case "enter" -> {
                        barrier = new DistributedDoubleBarrier(client, words[1], Integer.parseInt(words[2]));
                        barrier.enter();
                    }
                    case "leave" -> barrier.leave();
                    case "add" -> answer = add(client, words[1], Integer.parseInt(words[2]));
                    default -> answer = addLong(client, words[1], Integer.parseInt(words[2]));
                }
                System.out.println(answer);
            }
        }
    }

    private static int add(CuratorFramework client, String path, int times) throws Exception {
        try (SharedCount count = new SharedCount(client, path, 0)) {
            count.start();
            for (int i = 0; i < times; i++) {
                while (!count.trySetCount(count.getVersionedValue(), count.getCount() + 1)) Thread.onSpinWait();
            }
            return count.getCount();
        }
    }

    private static long addLong(CuratorFramework client, String path, int times) throws Exception {
        DistributedAtomicLong number = new DistributedAtomicLong(client, path, new RetryForever(1));
        for (int i = 0; i < times; i++) {
            if (!number.increment().succeeded()) throw new IllegalStateException("not incremented");
        }
        return number.get().postValue();
    }
}

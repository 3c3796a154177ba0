import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.admin.ZooKeeperAdmin;
import org.apache.zookeeper.data.Stat;

/** Asks for changes of members, one after the other, and prints every answer; see reconfig.test.ts. */
public class Calls {
  public static void main(String[] args) throws Exception {
    CountDownLatch connected = new CountDownLatch(1);
    try (ZooKeeperAdmin admin = new ZooKeeperAdmin("127.0.0.1:" + args[0], 30000, event -> connected.countDown())) {
      connected.await();
      for (int i = 1; i < args.length; i++) {
        System.out.println("# " + args[i]);
        try {
          play(admin, args[i]);
        } catch (KeeperException e) {
          System.out.println(e.code() + " " + e.code().intValue());
        }
      }
    }
  }

  private static void play(ZooKeeperAdmin admin, String step) throws Exception {
    Stat stat = new Stat();
    if (step.startsWith("auth ")) {
      admin.addAuthInfo("digest", step.substring(5).getBytes());
    } else if (step.equals("get")) {
      print(admin.getConfig(false, stat), stat);
    } else {
      String[] lists = step.split("\\|", -1);
      print(admin.reconfigure(orNull(lists[0]), orNull(lists[1]), orNull(lists[2]), Long.parseLong(lists[3]), stat), stat);
    }
  }

  private static String orNull(String list) {
    return list.isEmpty() ? null : list;
  }

  private static void print(byte[] data, Stat stat) {
    System.out.println(new String(data));
    System.out.printf("czxid=%x mzxid=%x pzxid=%x ctime=%d%n", stat.getCzxid(), stat.getMzxid(), stat.getPzxid(), stat.getCtime());
    System.out.printf("versions %d %d %d%n", stat.getVersion(), stat.getCversion(), stat.getAversion());
    System.out.println(stat.getDataLength() == data.length);
  }
}

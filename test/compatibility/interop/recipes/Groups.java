import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.UriSpec;

/**
 * A member of Curator's GroupMember and an instance of its ServiceDiscovery. Lines of the standard input
 * tell what to do: `list` prints what is there as JSON, `set TEXT` changes the own data, and the end of
 * the input leaves both. Argument: hosts.
 */
public final class Groups {
    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], 10_000, 10_000, new RetryForever(50))) {
            client.start();
            client.blockUntilConnected();
            try (GroupMember member = new GroupMember(client, "/group", "java", "one".getBytes(StandardCharsets.UTF_8));
                ServiceDiscovery<Map> discovery =
                    ServiceDiscoveryBuilder.builder(Map.class).client(client).basePath("/services").thisInstance(instance("one")).build()) {
                member.start();
                discovery.start();
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    if (line.equals("list")) list(member, discovery);
                    else {
                        String text = line.substring("set ".length());
                        member.setThisData(text.getBytes(StandardCharsets.UTF_8));
                        discovery.updateService(instance(text));
                    }
                }
            }
        }
    }

    private static ServiceInstance<Map> instance(String text) throws Exception {
        return ServiceInstance.<Map>builder()
            .name("mail").id("java").address("10.0.0.1").port(25).payload(new TreeMap<>(Map.of("text", text)))
            .uriSpec(new UriSpec("{scheme}://{address}:{port}")).build();
    }

    private static void list(GroupMember member, ServiceDiscovery<Map> discovery) throws Exception {
        Map<String, String> members = new TreeMap<>();
        member.getCurrentMembers().forEach((id, data) -> members.put(id, new String(data, StandardCharsets.UTF_8)));
        Map<String, String> instances = new TreeMap<>();
        for (ServiceInstance<Map> one : discovery.queryForInstances("mail")) {
            instances.put(one.getId(), one.buildUriSpec() + " " + one.getPayload().get("text"));
        }
        System.out.println(new ObjectMapper().writeValueAsString(Map.of("members", members, "instances", instances)));
    }
}

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Properties;
import javax.security.auth.login.Configuration;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/**
 * Runs one Kafka node after the other in one JVM. A line on standard input has a config file, a SCRAM user and system
 * properties, separated by tabs. The reply is "started" or "failed: REASON". The next line stops a node that has started.
 */
public class SecuredKafka {
  /** A policy that refuses every topic. */
  public static class NoTopics implements CreateTopicPolicy {
    public void configure(Map<String, ?> configs) {}

    public void validate(RequestMetadata request) {
      throw new PolicyViolationException("no topics");
    }

    public void close() {}
  }

  /** A builder that gives every client the same principal. */
  public static class OneUser extends DefaultKafkaPrincipalBuilder {
    public OneUser() {
      super(null, null);
    }

    @Override
    public KafkaPrincipal build(AuthenticationContext context) {
      return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "node");
    }
  }

  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Properties initial = (Properties) System.getProperties().clone();
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      System.setProperties((Properties) initial.clone());
      for (int index = 2; index < words.length; index += 2) System.setProperty(words[index], words[index + 1]);
      Configuration.setConfiguration(null);
      KafkaRaftServer server = null;
      try {
        String[] format = {"format", "-t", "Sluice-GoldenCluster-0", "-c", words[0], "--add-scram", words[1]};
        StorageTool.execute(format, new PrintStream(OutputStream.nullOutputStream()));
        server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(words[0]), false), Time.SYSTEM);
        server.startup();
        System.out.println("started");
        input.readLine();
      } catch (Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) cause = cause.getCause();
        System.out.println("failed: " + String.valueOf(cause.getMessage()).replace('\n', ' '));
      }
      if (server != null) server.shutdown();
      System.out.println("stopped");
    }
    Runtime.getRuntime().halt(0);
  }
}

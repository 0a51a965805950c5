import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Lets Kafka read plain segments in the layout of Aiven's plugin from a folder. It stores and removes nothing. */
public class FolderStorage implements RemoteStorageManager {
  private static final Map<IndexType, String> INDEX_NAMES = Map.of(
      IndexType.OFFSET, "offset",
      IndexType.TIMESTAMP, "timestamp",
      IndexType.PRODUCER_SNAPSHOT, "producerSnapshot",
      IndexType.LEADER_EPOCH, "leaderEpoch",
      IndexType.TRANSACTION, "transaction");

  private Path folder;

  @Override
  public void configure(Map<String, ?> configs) {
    folder = Path.of((String) configs.get("folder"));
  }

  private byte[] read(RemoteLogSegmentMetadata segment, String suffix) throws RemoteStorageException {
    TopicIdPartition of = segment.topicIdPartition();
    String key = String.format(
        "%s-%s/%d/%020d-%s%s",
        of.topic(), of.topicId(), of.partition(), segment.startOffset(), segment.remoteLogSegmentId().id(), suffix);
    try {
      return Files.readAllBytes(folder.resolve(key));
    } catch (IOException error) {
      throw new RemoteResourceNotFoundException(error);
    }
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from) throws RemoteStorageException {
    return fetchLogSegment(segment, from, segment.segmentSizeInBytes() - 1);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from, int last)
      throws RemoteStorageException {
    return new ByteArrayInputStream(read(segment, ".log"), from, last - from + 1);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
    try {
      JsonNode manifest = new ObjectMapper().readTree(read(segment, ".rsm-manifest"));
      JsonNode range = manifest.get("segmentIndexes").get(INDEX_NAMES.get(type));
      if (range.isNull()) throw new RemoteResourceNotFoundException("no index of type " + type);
      byte[] indexes = read(segment, ".indexes");
      return new ByteArrayInputStream(indexes, range.get("position").asInt(), range.get("size").asInt());
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
  }

  @Override
  public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
      RemoteLogSegmentMetadata segment, LogSegmentData data) throws RemoteStorageException {
    throw new RemoteStorageException("this storage only reads");
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
    throw new RemoteStorageException("this storage only reads");
  }

  @Override
  public void close() {}
}

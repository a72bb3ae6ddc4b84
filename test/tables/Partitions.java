import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.apache.iceberg.transforms.Transform;
import org.apache.iceberg.transforms.Transforms;
import org.apache.iceberg.types.Conversions;
import org.apache.iceberg.types.Type;
import org.apache.iceberg.types.Types;
import org.apache.iceberg.util.ByteBuffers;

/**
 * Reads lines with a type, a transform and a value, and prints the partition value of each, or "refused" if the
 * transform does not apply to the type. Values have the binary single-value serialization, in hexadecimal digits.
 */
public class Partitions {
  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    PrintWriter out = new PrintWriter(System.out);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split(" ", -1);
      out.println(apply(Types.fromPrimitiveString(words[0]), words[1], HexFormat.of().parseHex(words[2])));
    }
    out.flush();
  }

  @SuppressWarnings("unchecked")
  private static String apply(Type type, String name, byte[] value) {
    var transform = (Transform<Object, Object>) Transforms.fromString(name);
    if (!transform.canTransform(type)) {
      return "refused";
    }
    Object source = Conversions.fromByteBuffer(type, ByteBuffer.wrap(value));
    Object result = transform.bind(type).apply(source instanceof CharSequence ? source.toString() : source);
    if (result == null) {
      return "null";
    }
    ByteBuffer bytes = Conversions.toByteBuffer(transform.getResultType(type), result);
    return HexFormat.of().formatHex(ByteBuffers.toByteArray(bytes));
  }
}

import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/** Counts slowly and without end, with a checkpoint every second. */
public class FlinkJob {
    public static void main(String[] args) throws Exception {
        var flink = StreamExecutionEnvironment.getExecutionEnvironment().enableCheckpointing(1000);
        flink.fromSequence(1, 1_000_000_000).filter(number -> { Thread.sleep(20); return true; }).sinkTo(new DiscardingSink<>());
        flink.execute("count");
    }
}

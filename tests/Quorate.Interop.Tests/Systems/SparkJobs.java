import java.io.File;
import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;

/** Runs a job on the given masters, and another one when the file "again" appears. */
public class SparkJobs {
    public static void main(String[] args) throws Exception {
        try (var spark = new JavaSparkContext(args[0], "jobs")) {
            System.out.println("counted " + spark.parallelize(List.of(1, 2, 3), 2).count());
            while (!new File("again").exists()) Thread.sleep(50);
            System.out.println("counted " + spark.parallelize(List.of(1, 2, 3, 4), 2).count());
        }
    }
}

namespace Quorate.Interop.Tests.Ground;

/// <summary>Finds and starts the Java programs of other projects.</summary>
internal static class Java
{
    /// <summary>The directory with pyspark/ and pyflink/ (tests/find-spark-and-flink); empty if there is none.</summary>
    private static readonly string s_systems = Environment.GetEnvironmentVariable("QUORATE_INTEROP_SYSTEMS") ?? "";

    public static string SparkHome => Path.Join(s_systems, "pyspark");

    public static string FlinkHome => Path.Join(s_systems, "pyflink");

    /// <summary>Gets the class path of ZooKeeper 3.9.4, which is part of Spark.</summary>
    public static string ZooKeeper39 =>
        string.Join(
            ':',
            "zookeeper netty metrics-core snappy commons-io commons-cli slf4j-api"
                .Split(' ')
                .SelectMany(static name => Directory.GetFiles(Path.Join(SparkHome, "jars"), name + "-*.jar"))
        );

    /// <summary>Returns the start of a command line, with options that suit short runs.</summary>
    public static string[] Command(string classPath) =>
        ["/usr/bin/java", "-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath];

    /// <summary>Compiles a source file of the tests into a directory.</summary>
    public static void Compile(string source, string classPath, string directory)
    {
        string path = Path.Join(Mode.Root, "tests", "Quorate.Interop.Tests", source);
        var (code, output, error) = Child.Run(directory, ["javac", "-proc:none", "-cp", classPath, "-d", directory, path], 120);
        Assert.True(code == 0, output + error);
    }
}

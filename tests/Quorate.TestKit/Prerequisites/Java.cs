namespace Quorate.TestKit;

/// <summary>Finds and starts the Java programs of other projects.</summary>
public static class Java
{
    public const string Program = "/usr/bin/java";

    /// <summary>The options with which a JVM that runs for seconds uses the least CPU time.</summary>
    /// <remarks>Verifying bytecode is a large part of a start. The JVM warns that skipping it is deprecated.</remarks>
    public const string ShortRunFlags =
        "-XX:TieredStopAtLevel=1 -Xshare:auto -XX:+UseSerialGC -XX:-UsePerfData -XX:-PrintWarnings -Xverify:none";

    private const string ZooKeeper38Jars =
        "zookeeper zookeeper-jute slf4j-api slf4j-nop logback-classic logback-core log4j-1.2-api commons-cli commons-io commons-lang "
        + "commons-lang3 metrics-core snappy-java snappy netty-handler netty-all netty-buffer netty-common netty-transport netty-codec "
        + "netty-resolver netty jetty-server jetty-servlet jetty-http jetty-io jetty-util jetty-util-ajax jetty-security servlet-api "
        + "jackson-core jackson-databind jackson-annotations jline2 jline audience-annotations";

    /// <summary>The directory with pyspark/ and pyflink/ (tests/find-spark-and-flink); empty if there is none.</summary>
    private static readonly string s_systems = Environment.GetEnvironmentVariable("QUORATE_INTEROP_SYSTEMS") ?? "";

    /// <summary>Gets the start of a command line for <c>keytool</c>.</summary>
    public static string Keytool => "keytool " + ShortRunFlags.Replace("-X", "-J-X");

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

    /// <summary>Gets the class path of Debian's ZooKeeper 3.8.0.</summary>
    public static string ZooKeeper38 =>
        string.Join(':', ZooKeeper38Jars.Split(' ').Select(static name => $"/usr/share/java/{name}.jar").Where(File.Exists));

    /// <summary>Returns the start of a command line.</summary>
    public static string[] Command(string classPath) => [Program, "-Xmx768m", .. ShortRunFlags.Split(' '), "-cp", classPath];

    /// <summary>Compiles a source file into a directory.</summary>
    /// <param name="source">The path of the file, relative to the root of the checkout.</param>
    public static void Compile(string source, string classPath, string directory)
    {
        var flags = ShortRunFlags.Split(' ').Select(static flag => "-J" + flag);
        string[] command = ["javac", .. flags, "-proc:none", "-cp", classPath, "-d", directory, Checkout.PathOf(source)];
        ChildProcess.Run(command, 120).AssertSuccess();
    }
}

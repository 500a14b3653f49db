namespace Quorate.Interop.Tests.Systems;

/// <summary>Runs Spark's standby masters on three members.</summary>
[Trait("Tier", "Full")]
public sealed class SparkTests
{
    private static readonly string s_directory = Scratch.NewDirectory("spark");

    [NeedsFact(Needs.SparkAndFlink)]
    public void The_standby_master_recovers_the_worker_and_the_application()
    {
        using var ensemble = ProcessCluster.Start(3, new ClusterOptions { TickTime = 500, ElectionTimeoutMs = null });
        var leader = ensemble.Leader();
        // A Spark master exits when it is disconnected, so the masters use the members that survive.
        string followers = string.Join(',', ensemble.Members.Where(member => member != leader).Select(static member => member.Address));
        int[] ports = Ports.Free(2);
        string masters = $"spark://127.0.0.1:{ports[0]},127.0.0.1:{ports[1]}";
        using var active = StartMaster(ports[0], followers);
        active.WaitForOutput("New state: ALIVE");
        using var standby = StartMaster(ports[1], followers);
        using var worker = Start(
            "org.apache.spark.deploy.worker.Worker",
            "--host",
            "127.0.0.1",
            "--webui-port",
            "0",
            "--cores",
            "1",
            "--memory",
            "1g",
            "--work-dir",
            Path.Join(s_directory, "work"),
            masters
        );
        using var application = Start(
            "-Dspark.ui.enabled=false",
            "-Dspark.driver.host=127.0.0.1",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            Path.Join(Checkout.Root, "tests/Quorate.Interop.Tests/Systems/SparkJobs.java"),
            masters
        );
        application.WaitForOutput("counted 3");

        leader.Kill();
        ensemble.WaitUntilAllServe();
        Assert.DoesNotContain("elected leader", standby.Error, StringComparison.Ordinal);
        active.Kill();
        standby.WaitForOutput("Worker has been re-registered");
        standby.WaitForOutput("Application has been re-registered");
        standby.WaitForOutput("Recovery complete");
        File.WriteAllText(Path.Join(s_directory, "again"), "");
        application.WaitForOutput("counted 4");
    }

    private static ChildProcess StartMaster(int port, string servers) =>
        Start(
            "-Dspark.deploy.recoveryMode=ZOOKEEPER",
            "-Dspark.deploy.zookeeper.url=" + servers,
            "-Dspark.master.rest.enabled=false",
            "org.apache.spark.deploy.master.Master",
            "--host",
            "127.0.0.1",
            "--port",
            $"{port}",
            "--webui-port",
            "0"
        );

    private static ChildProcess Start(params string[] arguments) =>
        ChildProcess.Start(
            [.. Java.Command(Java.SparkHome + "/jars/*"), .. arguments],
            new ChildOptions
            {
                WorkingDirectory = s_directory,
                Environment = [("SPARK_HOME", Java.SparkHome), ("SPARK_SCALA_VERSION", "2.13"), ("SPARK_LOCAL_IP", "127.0.0.1")],
            }
        );
}

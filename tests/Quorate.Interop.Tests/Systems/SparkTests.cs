using Quorate.Interop.Tests.Ground;

namespace Quorate.Interop.Tests.Systems;

/// <summary>Runs Spark's standby masters on three members.</summary>
[Trait("Tier", "Full")]
public sealed class SparkTests
{
    [InteropFact(Needs.Quorate | Needs.SparkAndFlink)]
    public void The_standby_master_recovers_the_worker_and_the_application()
    {
        using var ensemble = Ensemble.Start(zookeeper: false, 3, new Setting { TickTime = 500 });
        var leader = ensemble.Leader();
        // A Spark master exits when it is disconnected, so the masters use the members that survive.
        string followers = string.Join(',', ensemble.Members.Where(member => member != leader).Select(static member => member.Address));
        int[] ports = Ports.Free(2);
        string masters = $"spark://127.0.0.1:{ports[0]},127.0.0.1:{ports[1]}";
        using var active = StartMaster(ports[0], followers);
        active.WaitForOutput("New state: ALIVE");
        using var standby = StartMaster(ports[1], followers);
        using var worker = Start(
            "worker",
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
            Path.Join(Mode.Scratch, "spark-work"),
            masters
        );
        using var application = Start(
            "application",
            "-Dspark.ui.enabled=false",
            "-Dspark.driver.host=127.0.0.1",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            Path.Join(Mode.Root, "tests/Quorate.Interop.Tests/Systems/SparkJobs.java"),
            masters
        );
        application.WaitForOutput("counted 3");

        leader.Kill();
        ensemble.WaitUntilAllServe();
        Assert.DoesNotContain("elected leader", standby.ErrText, StringComparison.Ordinal);
        active.KillHard();
        standby.WaitForOutput("Worker has been re-registered");
        standby.WaitForOutput("Application has been re-registered");
        standby.WaitForOutput("Recovery complete");
        File.WriteAllText(Path.Join(Path.GetDirectoryName(application.Out), "again"), "");
        application.WaitForOutput("counted 4");
    }

    private static Child StartMaster(int port, string servers) =>
        Start(
            "master" + port,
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

    private static Child Start(string name, params string[] arguments) =>
        new(
            Path.Join(Mode.Scratch, "spark-" + name),
            [.. Java.Command(Java.SparkHome + "/jars/*"), .. arguments],
            environment: [("SPARK_HOME", Java.SparkHome), ("SPARK_SCALA_VERSION", "2.13"), ("SPARK_LOCAL_IP", "127.0.0.1")]
        );
}

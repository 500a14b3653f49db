using System.Text.RegularExpressions;

namespace Quorate.Interop.Tests.Systems;

/// <summary>Runs Flink's standby JobManagers on three members.</summary>
[Trait("Tier", "Full")]
public sealed partial class FlinkTests
{
    private static readonly string s_directory = Scratch.NewDirectory("flink");
    private static readonly string s_classPath = $"{Java.FlinkHome}/lib/*:{s_directory}";

    [NeedsFact(Needs.SparkAndFlink)]
    public void The_standby_job_manager_continues_from_the_last_checkpoint()
    {
        using var ensemble = ProcessCluster.Start(3);
        Java.Compile("tests/Quorate.Interop.Tests/Systems/FlinkJob.java", s_classPath, s_directory);
        Configure(ensemble.Servers);
        using var active = StartJobManager();
        using var tasks = Start("org.apache.flink.runtime.taskexecutor.TaskManagerRunner");
        active.WaitForOutput("Completed checkpoint");

        ensemble.Leader().Kill();
        int before = Checkpoints(active).Max();
        active.WaitUntil(() => Checkpoints(active).Max() > before + 2, "further checkpoints");

        using var standby = StartJobManager();
        standby.WaitForOutput("Rest endpoint listening");
        active.Kill();
        standby.WaitForOutput("Completed checkpoint");
        int restored = int.Parse(Restored().Match(standby.Output).Groups[1].Value);
        Assert.InRange(restored, Checkpoints(active).Max(), Checkpoints(standby).Min() - 1);
    }

    private static void Configure(string servers) =>
        File.WriteAllText(
            Path.Join(s_directory, "config.yaml"),
            $$"""
            high-availability:
              type: zookeeper
              storageDir: file://{{s_directory}}/ha
              zookeeper: { quorum: "{{servers}}", client.session-timeout: 10s }
            execution.checkpointing.dir: file://{{s_directory}}/checkpoints
            io.tmp.dirs: {{s_directory}}
            jobmanager: { rpc.address: 127.0.0.1, bind-host: 127.0.0.1 }
            rest: { address: 127.0.0.1, bind-address: 127.0.0.1, bind-port: "0" }
            taskmanager:
              host: 127.0.0.1
              bind-host: 127.0.0.1
              cpu.cores: 1
              numberOfTaskSlots: 1
              memory:
                framework: { heap.size: 128m, off-heap.size: 128m }
                task: { heap.size: 128m, off-heap.size: 0m }
                network: { min: 64m, max: 64m }
                managed.size: 16m
                jvm-metaspace.size: 256m
                jvm-overhead: { min: 192m, max: 192m }
            """
        );

    private static ChildProcess StartJobManager() =>
        Start("org.apache.flink.container.entrypoint.StandaloneApplicationClusterEntryPoint", "--job-classname", "FlinkJob");

    private static ChildProcess Start(params string[] arguments) =>
        ChildProcess.Start([
            .. Java.Command(s_classPath),
            "-Dlog4j2.level=INFO",
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            .. arguments,
            "--configDir",
            s_directory,
        ]);

    private static IEnumerable<int> Checkpoints(ChildProcess jobManager) =>
        Completed().Matches(jobManager.Output).Select(static match => int.Parse(match.Groups[1].Value));

    [GeneratedRegex(@"Completed checkpoint (\d+)")]
    private static partial Regex Completed();

    [GeneratedRegex(@"Restoring job \w+ from Checkpoint (\d+)")]
    private static partial Regex Restored();
}

namespace Quorate.Interop.Tests.Runbooks;

/// <summary>Runs ZooKeeper or Quorate from a zoo.cfg that is written again for each start.</summary>
internal sealed class RunbookServer(int id, bool isQuorate) : ServerProcess(Scratch.NewDirectory("runbook"), id, Ports.Free())
{
    private readonly string _peer = $"127.0.0.1:{Ports.Free()}:{Ports.Free()}";

    public string Line => $"server.{Id}={_peer}:participant;{Address}";

    public RunbookServer[] Listed { get; set; } = [];

    public bool AllowsReconfig { get; init; }

    public string MaxBuffer { get; set; } = "0xfffff";

    protected override ChildProcess Spawn()
    {
        string file = Path.Join(Directory, "zoo.cfg");
        File.WriteAllText(Path.Join(Directory, "myid"), $"{Id}");
        File.WriteAllLines(
            file,
            [
                "tickTime=2000",
                "initLimit=10",
                "syncLimit=5",
                $"dataDir={Directory}",
                "admin.enableServer=false",
                "reconfigEnabled=" + (AllowsReconfig ? "true" : "false"),
                .. Listed.Select(static server => server.Line),
            ]
        );
        string[] flags = ["-Dzookeeper.skipACL=yes", "-Djute.maxbuffer=" + MaxBuffer];
        return ChildProcess.Start(
            isQuorate
                ? [TestedCommand.Path, "serve", "--zoo-cfg", file]
                : [.. Java.Command(Java.ZooKeeper38), .. flags, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file],
            new() { WorkingDirectory = Directory, Environment = [("SERVER_JVMFLAGS", string.Join(' ', flags))] }
        );
    }
}

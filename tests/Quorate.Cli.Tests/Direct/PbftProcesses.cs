using Quorate.Runtime.Signatures;

namespace Quorate.Cli.Tests.Direct;

/// <summary>Four PBFT processes, and clients that reach some of them only through a <see cref="ScriptedMember"/>.</summary>
public class PbftProcesses : IDisposable
{
    private int _paths;

    public PbftProcesses()
        : this([]) { }

    protected PbftProcesses(string[] rules)
    {
        Cluster = ProcessCluster.Create(4, new ClusterOptions { Protocol = "pbft" });
        File.AppendAllLines(Keys, rules);
        Group = KeysFile.Parse(File.ReadAllText(Keys), "pbft", out _)!;
        string[] tls = ["--tls-certificate", Authority.Issue("member"), "--tls-authority", Authority.File, "--set", "tlsClients=none"];
        foreach (var (member, address) in Cluster.Members.Zip(SecureAddresses))
            member.Arguments = [.. tls, "--set", "secureClientPort=" + address];
        Cluster.StartAll();
    }

    internal ProcessCluster Cluster { get; }

    internal Authority Authority { get; } = new();

    internal string[] SecureAddresses { get; } = [.. Ports.Free(4).Select(static port => $"127.0.0.1:{port}")];

    internal KeyedGroup Group { get; }

    internal string Keys => Cluster[0].KeysFile!;

    public void Dispose()
    {
        Cluster.Dispose();
        Authority.Dispose();
        GC.SuppressFinalize(this);
    }

    internal string NewPath() => $"/node{Interlocked.Increment(ref _paths)}";

    internal QuorateDirectClientOptions Options(string? servers = null) =>
        new()
        {
            Servers = servers ?? Cluster.Servers,
            KeysFile = Keys,
            OperationTimeout = TimeSpan.FromSeconds(Wait.Seconds),
        };

    internal QuorateDirectClient Connect(string? servers = null) => QuorateDirectClient.Create(Options(servers));

    /// <summary>Returns the addresses of the cluster, with a replacement for one member.</summary>
    internal string ServersWith(ClusterMember replaced, params ScriptedMember[] replacements) =>
        string.Join(
            ',',
            replacements.Select(static r => r.Address).Concat(Cluster.Members.Except([replaced]).Select(static m => m.Address))
        );

    /// <summary>Puts a script in front of every member.</summary>
    internal ScriptedPorts InFrontOfAll(Action<ScriptedConnection> script) =>
        new([.. Cluster.Members.Select(member => new ScriptedMember(Group, member, script))]);

    internal sealed record ScriptedPorts(ScriptedMember[] Members) : IDisposable
    {
        public string Servers => string.Join(',', Members.Select(static member => member.Address));

        public void Dispose() => Array.ForEach(Members, static member => member.Dispose());
    }
}

public sealed class FastReadProcesses() : PbftProcesses(["fastReads=true"]);

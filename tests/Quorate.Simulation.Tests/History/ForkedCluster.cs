using Quorate.Runtime;
using Quorate.Runtime.History;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.History;

/// <summary>
/// Gives one log of a simulated cluster two histories. Member 1 keeps the first. The last member is down while it is written, and then
/// writes the second with the members in between, which start from older copies.
/// </summary>
internal sealed class ForkedCluster
{
    /// <summary>The time within which a replica must stop and log a conflict.</summary>
    public const long DetectionMicros = 5_000_000;

    private readonly int _partition;
    private PartitionWriter _writer;
    private SimDisk[] _copies = [];

    /// <param name="protocol">The protocol of the log.</param>
    /// <param name="storage">The storage level of a group with one partition, or <see langword="null"/> to use the root.</param>
    /// <param name="takesSnapshots">Whether snapshots are taken every few entries. They contain a part of the history.</param>
    public ForkedCluster(string protocol, string? storage = null, bool isAsynchronous = false, bool takesSnapshots = true)
    {
        Cluster = new GroupCluster(protocol == "pbft" ? 4 : 3)
        {
            Protocol = storage is null ? protocol : "raft",
            TimeoutMicros = 20_000_000,
            SnapshotBytes = takesSnapshots ? 64 * 1024 : 1 << 30,
        };
        Cluster.Start();
        if (storage is not null)
        {
            Cluster.Operator.Create("shop", protocol, 1, 0, storage, isAsynchronous);
            Cluster.Until(() => Cluster.Group is { State: GroupState.Listed }, "the group is listed");
            _partition = Cluster.Group!.Partitions[0].Number;
        }
        _writer = Cluster.NewWriter(_partition);
        Write(3);
        Cluster.Until(() => Members.All(Serves), "all members serve");
    }

    public GroupCluster Cluster { get; }
    public IReadOnlyList<SimMember> Members => Cluster.Members;
    public SimMember First => Members[0];
    public SimMember Last => Members[^1];
    public SimMember[] Copied => [.. Members.Skip(1).SkipLast(1)];
    public PartitionWriter Writer => _writer;

    public Partition? ReplicaAt(SimMember member) => member.Alive ? member.Member.FindPartition(_partition) : null;

    public bool Serves(SimMember member) => ReplicaAt(member) is { Sessions.Serving: true };

    public HistoryVerdict VerdictAt(SimMember member) => ReplicaAt(member)?.History?.Verdict ?? HistoryVerdict.None;

    /// <summary>Describes the log and the snapshot that a member stores.</summary>
    public (long Last, ulong Term, long Snapshot) StoredAt(SimMember member)
    {
        var store = ReplicaAt(member)!.Host!.Store;
        var log = store.Journal.Partition(_partition).Map;
        return (log.Last, log.LastTerm, store.Snapshots.Newest(_partition).Snapshot.Index);
    }

    public bool HasLogged(SimMember member, string text) =>
        Cluster.LogLines.Exists(line => line.StartsWith($"n{member.Number} history conflict: ") && line.Contains(text));

    public void Write(int count, int valueBytes = 100)
    {
        long wanted = _writer.Written + count;
        (_writer.ValueBytes, _writer.Concurrency) = (valueBytes, 1);
        Cluster.Until(() => _writer.Written >= wanted, "the writes are acknowledged");
        _writer.Concurrency = 0;
    }

    /// <summary>Stops the last member, and copies the directories of the members in between.</summary>
    /// <param name="restarts">Whether they restart meanwhile, so that member 1 can recognize the copies even after its own restart.</param>
    /// <param name="idleMicros">The time before the copy, in which the root can end the sessions of the last member.</param>
    public void Copy(bool restarts, long idleMicros = 0)
    {
        Last.Kill();

        // A primary-backup replica needs a current root to learn its view, so the root's log must not fork too.
        Cluster.Run(Math.Max(idleMicros, Cluster.Group?.Protocol == GroupRow.PrimaryBackup ? 25_000_000 : 0));
        Write(1);
        Cluster.Run(100_000);
        _copies = Array.ConvertAll(Copied, static member => member.Disk.Copy(7));
        if (!restarts)
            return;
        Array.ForEach(Copied, static member => member.Kill());
        Cluster.Run(1_000_000);
        Array.ForEach(Copied, static member => member.Start());
    }

    public void RestoreCopies()
    {
        foreach (var (member, copy) in Copied.Zip(_copies))
        {
            member.Kill();
            member.Disk = copy;
        }
    }

    /// <summary>Writes the first history, kills all members, and restores the copies.</summary>
    /// <returns>What member 1 stores.</returns>
    public (long Last, ulong Term, long Snapshot) WriteFirstHistory(int writes = 5, long idleMicros = 1_200_000)
    {
        Write(writes);
        Cluster.Run(idleMicros);
        var stored = StoredAt(First);
        Cluster.AllowConflicts();
        Cluster.Isolate(_writer);
        First.Kill();
        RestoreCopies();
        return stored;
    }

    public void StartOthers()
    {
        foreach (var member in Members.Skip(1))
            member.Start();
        _writer = Cluster.NewWriter(_partition);
    }

    public void WriteSecondHistory(int writes = 20, int valueBytes = 100)
    {
        StartOthers();
        Write(writes, valueBytes);
    }

    /// <summary>Runs for the time that the detection may take, and checks that member 1 does not serve meanwhile.</summary>
    public void RunWithoutFirst()
    {
        for (long run = 0; run < DetectionMicros; run += 5_000)
        {
            Cluster.Run(5_000);
            Assert.False(Serves(First));
        }
    }
}

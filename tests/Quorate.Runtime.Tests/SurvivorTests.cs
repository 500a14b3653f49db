using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;
using Quorate.Simulation;
using Quorate.Storage;

namespace Quorate.Runtime.Tests;

/// <summary>Tests which part of a surviving member's log becomes the state of a new cluster.</summary>
public class SurvivorTests : IEventLog
{
    private static readonly StorageOptions s_options = new()
    {
        DataDirectory = "/data",
        Self = new ReplicaId(1),
        EntriesAreVotes = true,
    };

    /// <summary>
    /// 1. In Multi-Paxos, the leader of ballot 2 writes "one" into slot 2, and "lost" and "rests on lost" into slots 3 and 4. This member
    ///    votes for all of them.
    /// 2. Another leader finds an older vote for slot 3 and decides it. This member replaces its own vote.
    /// 3. Slot 4 still holds the vote that depends on the replaced one.
    /// </summary>
    [Fact]
    public void Votes_of_an_older_ballot_are_kept_only_while_their_predecessors_are()
    {
        var disk = new SimDisk(1);
        Write(
            disk,
            new Entry(EntryKind.TermOpened, Payload.Of([1, 2, 0, 0, 0, 0, 0, 0, 0])),
            Of(2, "one"),
            Of(1, "older"),
            Of(2, "rests on lost")
        );
        var machine = new ListMachine();
        using var held = MemberStore.Hold(disk, s_options);
        using var survivor = Survivor.Read(disk, Survivor.Find(disk, "/data", null), machine, this);
        Assert.Equal(["one"], machine.Written);
        Assert.Equal((3, 1), (survivor.Position, survivor.DiscardedEntries));
    }

    [Fact]
    public void Reading_a_directory_does_not_change_it()
    {
        var disk = new SimDisk(1);
        Write(disk, new Entry(EntryKind.TermOpened, Payload.Of([1, 2, 0, 0, 0, 0, 0, 0, 0])), Of(2, "one"));
        var before = disk.Paths.ToDictionary(p => p, p => disk.Peek(p).ToArray());
        using (MemberStore.Hold(disk, s_options))
        using (Survivor.Read(disk, Survivor.Find(disk, "/data", null), new ListMachine(), this)) { }
        Assert.Equal(before.Keys.Order(), disk.Paths.Order());
        Assert.All(disk.Paths, p => Assert.True(before[p].AsSpan().SequenceEqual(disk.Peek(p)), p));
    }

    /// <summary>
    /// The data of one member is copied, and each copy becomes a cluster. No token of one cluster may be valid in the other.
    /// </summary>
    [Fact]
    public void Two_clusters_that_begin_with_the_same_state_issue_different_tokens()
    {
        var disk = new SimDisk(1);
        Write(disk, new Entry(EntryKind.TermOpened, Payload.Of([1, 2, 0, 0, 0, 0, 0, 0, 0])), Of(2, "one"));
        var (first, second) = (CreateCluster(disk.Copy(2), seed: 2), CreateCluster(disk.Copy(3), seed: 3));
        Assert.NotEqual(first.Epoch, second.Epoch);
        Assert.NotEqual(first.SessionCounter, second.SessionCounter);
        long afterEight = 8L * Math.Max(first.Epoch, second.Epoch) << 32;
        Assert.True(afterEight < 1L << 53, "JSON parsers would lose digits of versions");
    }

    [Theory]
    [InlineData(1L)]
    [InlineData((900_001L << 32) + 7)]
    [InlineData(RecoveryEpochs.LargestToken)]
    public void A_new_cluster_begins_above_the_given_token_and_keeps_the_low_byte_of_its_ballot(long token)
    {
        var disk = new SimDisk(1);
        Write(disk, new Entry(EntryKind.TermOpened, Payload.Of([1, 2, 0, 0, 0, 0, 0, 0, 0])), Of(2, "one"));
        var table = CreateCluster(disk, seed: 2, token);
        Assert.True(table.Epoch >= (token >> 32) + RecoveryEpochs.RootJump, $"epoch {table.Epoch}");
        Assert.Equal(2u, table.Epoch % 256);
    }

    private SessionTable CreateCluster(SimDisk disk, ulong seed, long above = 0)
    {
        using var held = MemberStore.Hold(disk, s_options);
        using var survivor = Survivor.Read(disk, Survivor.Find(disk, "/data", null), new ListMachine(), this);
        using var cluster = new NewCluster(survivor, disk, new SimSeed(seed), this, above);
        return survivor.Sessions.Table;
    }

    [Fact]
    public void At_level_mapped_nothing_is_recovered_after_the_machine_has_restarted()
    {
        var disk = new SimDisk(1);
        Write(disk, StorageLevel.Mapped, new Entry(EntryKind.TermOpened, Payload.Of([1, 2, 0, 0, 0, 0, 0, 0, 0])), Of(2, "one"));
        foreach (string path in disk.Paths.ToArray())
            disk.Open(path, create: false).Sync(); // the operating system has written everything back
        foreach (string directory in new[] { "/", "/data", "/data/mapped" })
            disk.SyncDirectory(directory);
        disk.Crash();
        var no = Assert.Throws<StorageRefusal>(() => Survivor.Find(disk, "/data", null));
        Assert.Contains("the machine has restarted since", no.Message, StringComparison.Ordinal);
    }

    void IEventLog.Log(LogEvent kind, Severity level, string text) { }

    private static Entry Of(ulong term, string text)
    {
        var w = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Sweep,
            Term = term,
            Stamp = 1,
        }.WriteHeader(w);
        w.Bytes(System.Text.Encoding.UTF8.GetBytes(text));
        return new Entry(EntryKind.Command, Payload.Of(w.Written.ToArray()));
    }

    private void Write(SimDisk disk, params Entry[] entries) => Write(disk, StorageLevel.Disk, entries);

    private void Write(SimDisk disk, StorageLevel level, params Entry[] entries)
    {
        using var store = MemberStore.Open(disk, s_options with { Level = level }, new SimSeed(1), this);
        var members = Enumerable
            .Range(1, 3)
            .Select(i => new ConfiguredMember(new ReplicaId((byte)i), i == 1 ? store.Identity.Directory : (ulong)i, true, $"m{i}:1"));
        var formed = new BootstrapRecord(1, new ClusterConfiguration(members), "multi-paxos");
        store.Identity.Save(formed.ClusterId, formed.Encode(), formed: true);
        var box = new Outbox();
        box.PersistAppend(1, 2, entries);
        store.Journal.Partition(0).Gather(box.Actions[0], box.EntriesOf(box.Actions[0]));
        store.BeginClose();
        for (long now = 1; !store.IsClosed; now += 1_000)
        {
            disk.RunDue(now);
            store.Poll(new Instant(now, 0));
        }
    }
}

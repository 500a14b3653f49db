using Quorate.Simulation;
using Quorate.Storage;

namespace Quorate.Storage.Tests;

/// <summary>storage.md §5 and partitions.md §4.6: a store of level mapped beside that of the member itself.</summary>
public class Section5Mapped
{
    private const int Partition = 7;
    private const string Folder = "/data/disk.mapped/";
    private readonly Outbox _box = new();

    [Theory, InlineData(StorageLevel.Disk, true), InlineData(StorageLevel.Disk, false), InlineData(StorageLevel.Mapped, true)]
    public void A_kill_forgets_nothing_at_either_level(object own, bool simulated)
    {
        using var g = new Ground((StorageLevel)own, simulated);
        g.Open();
        ulong directory = g.Store.OpenMapped().Identity.Directory;
        g.Append(1, 1, "own");
        Write(g, "kept");
        g.Settle();
        g.KillAndOpen();
        Assert.Equal(directory, g.Store.Mapped!.Identity.Directory);
        Assert.Equal(("own", "kept"), (g.Read(1), Read(g)));
        Assert.Equal("cache", g.Store.Mapped.Assignments.Find(Partition)!.Group);
        Assert.Equal((g.Store.Identity.Run, 2ul), (g.Store.Mapped.Identity.Run, g.Store.Identity.Starts));
    }

    /// <summary>Its votes were in the files that are not read, so nobody may take it for the voter that it was.</summary>
    [Fact]
    public void What_an_earlier_build_kept_elsewhere_counts_as_lost()
    {
        using var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Open();
        ulong before = g.Store.Identity.Mapped;
        g.Kill();
        using (var mark = g.Sim!.Open("/data/disk/mapped", create: true))
            mark.Write(0, new byte[8]);
        g.Open();
        Assert.Null(g.Store.Mapped);
        Assert.NotEqual(before, g.Store.Identity.Mapped);
        ulong after = g.Store.Identity.Mapped;
        g.KillAndOpen();
        Assert.Equal(after, g.Store.Identity.Mapped);
    }

    /// <summary>What others are told in a greeting is enough to know that.</summary>
    [Fact]
    public void After_a_power_cut_it_is_empty_and_has_another_id()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            using var g = new Ground(StorageLevel.Disk, simulated: true, seed);
            g.Open();
            ulong directory = g.Store.OpenMapped().Identity.Directory,
                own = g.Store.Identity.Directory;
            Write(g, "lost");
            g.Settle();
            g.Sim!.Crash();
            g.Open();
            Assert.Equal(own, g.Store.Identity.Directory);
            Assert.Null(g.Store.Mapped);
            var next = g.Store.OpenMapped();
            Assert.NotEqual(directory, next.Identity.Directory);
            Assert.Equal(DirectoryIds.Mapped(own, g.Store.Identity.Run), next.Identity.Directory);
            Assert.Null(next.Assignments.Find(Partition));
            Assert.Equal(0, next.Journal.Partition(Partition).Map.Last);
            Assert.DoesNotContain(g.Sim.Paths, p => p.Contains(directory.ToString("x16"), StringComparison.Ordinal));
        }
    }

    /// <summary>
    /// Somebody deleted files while the member was down, or all of them, or they are damaged: its votes there are forgotten.
    /// </summary>
    [Theory]
    [InlineData("", true), InlineData("identity", true), InlineData("seats", true), InlineData(".segment", true)]
    [InlineData("identity", false), InlineData("seats", false), InlineData(".segment", false)]
    public void What_is_lost_without_a_reboot_changes_the_id_as_well(string which, bool isDeleted)
    {
        using var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Open();
        ulong directory = g.Store.OpenMapped().Identity.Directory;
        g.Append(1, 1, "own");
        Write(g, "lost");
        g.Settle();
        g.Kill();
        foreach (string path in g.Sim!.Paths.Where(p => p.StartsWith(Folder, StringComparison.Ordinal)).ToArray())
        {
            if (!path.EndsWith(which, StringComparison.Ordinal))
                continue;
            if (isDeleted)
                g.Sim.Delete(path);
            else
                g.Sim.Open(path, create: false).Truncate(0);
        }
        g.Open();
        Assert.Contains(g.Notes.Lines, static l => l.Contains("at storage level 'mapped' is lost", StringComparison.Ordinal));
        Assert.Equal("own", g.Read(1));
        Assert.Null(g.Store.Mapped);
        Assert.NotEqual(directory, g.Store.OpenMapped().Identity.Directory);
        ulong next = g.Store.Mapped!.Identity.Directory;
        g.Settle();
        Assert.Equal(next, g.KillAndOpen().Mapped!.Identity.Directory);
    }

    /// <summary>
    /// There is no room for it, after any number of bytes. The member serves, starts again, and makes it when there is room.
    /// </summary>
    [Fact]
    public void What_a_full_disk_left_half_made_is_made_again()
    {
        bool isMade = false;
        for (long room = 0; !isMade; room += 2_000)
        {
            using var g = new Ground(StorageLevel.Disk, simulated: true);
            g.Open();
            g.Settle();
            g.Sim!.Capacity = g.Sim.UsedBytes + room;
            try
            {
                g.Store.OpenMapped();
                isMade = true;
            }
            catch (DiskException no)
            {
                Assert.Equal(DiskFailure.Full, no.Failure);
                Assert.Null(g.Store.Mapped);
            }
            MakeAgain(g);
        }
    }

    /// <summary>The member is killed while it makes one, before any operation of the disk, and the disk is full when it starts.</summary>
    [Fact]
    public void What_was_half_made_when_the_member_was_killed_is_made_again()
    {
        bool isMade = false;
        for (long operations = 0; !isMade; operations++)
        {
            using var g = new Ground(StorageLevel.Disk, simulated: true);
            g.Open();
            g.Settle();
            g.Sim!.CrashAfter(operations);
            try
            {
                g.Store.OpenMapped();
                isMade = true;
            }
            catch (SimCrash)
            {
                Assert.Null(g.Store.Mapped);
            }
            MakeAgain(g);
        }
    }

    /// <summary>
    /// A new cluster begins with what the member has (partitions.md §4.7). 1 Both levels are read. 2 The new store has its own. 3 The
    /// operator takes it back: the former one has everything.
    /// </summary>
    [Fact]
    public void A_successor_has_a_store_of_its_own_and_leaves_the_former_one()
    {
        using var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Open();
        g.Store.OpenMapped();
        Write(g, "former");
        g.Settle();
        g.Kill();
        string former;
        using (MemberStore.Hold(g.Sim!, g.Options))
        using (var untouched = new OverlayDisk(g.Sim!))
        {
            using var read = MemberStore.OpenHeld(untouched, g.Options, g.Seed, g.Notes);
            Assert.Equal("former", Read(read));
            using var next = MemberStore.BeginSuccessor(g.Sim!, g.Options, g.Seed, g.Notes);
            Write(g, "next", next);
            next.BeginClose();
            for (; !next.IsClosed; g.Now += 500)
                Pump(g, next);
            former = MemberStore.ActivateSuccessor(g.Sim!, g.Options);
        }
        Assert.Equal("next", Read(g.Open()));
        g.Kill();
        g.Sim!.Rename(former, StorePaths.Identity(StorePaths.Root(g.Options)));
        Assert.Equal("former", Read(g.Open()));
        g.Store.RemoveOldDirectories();
        g.Settle();
        ulong own = g.Store.Identity.Directory;
        Assert.All(g.Sim.Paths.Where(static p => p.StartsWith(Folder, StringComparison.Ordinal)), p =>
            Assert.StartsWith(Folder + own.ToString("x16"), p, StringComparison.Ordinal)
        );
    }

    /// <summary>Killed, started on a full disk, and then there is room.</summary>
    private void MakeAgain(Ground g)
    {
        g.Kill();
        g.Sim!.Capacity = g.Sim.UsedBytes;
        ulong directory = g.Open().Identity.Mapped;
        Assert.DoesNotContain(g.Notes.Lines, static l => l.Contains("is lost", StringComparison.Ordinal));
        g.Sim.Capacity = long.MaxValue;
        Assert.Equal(directory, g.Store.OpenMapped().Identity.Directory);
        Write(g, "kept");
        g.KillAndOpen();
        Assert.Equal("kept", Read(g));
    }

    /// <summary>Writes an entry and a seat, and waits until a killed process would leave them.</summary>
    private void Write(Ground g, string text, MemberStore? store = null)
    {
        store ??= g.Store;
        var mapped = store.OpenMapped();
        var log = mapped.Journal.Partition(Partition);
        long seats = mapped.Assignments.Set(
            new ReplicaAssignment(Partition, AssignmentState.Begun, "cache", "raft", 1, ClusterConfiguration.None)
        );
        var ticket = _box.PersistAppend(1, 1, [new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(text)))]);
        foreach (ref readonly var v in _box.Actions)
            log.Gather(v, _box.EntriesOf(v));
        _box.Clear();
        for (int i = 0; log.Durable < ticket || mapped.Assignments.Saved < seats || mapped.Journal.Segments.Spare < 2; i++)
        {
            Assert.True(i < 20_000, "nothing is written");
            g.Now += 500;
            Pump(g, store);
            if (g.Sim is null)
                Thread.Sleep(1);
        }
    }

    private static void Pump(Ground g, MemberStore store)
    {
        g.Sim?.RunDue(g.Now);
        store.Poll(new Instant(g.Now, 0));
    }

    private static string? Read(Ground g) => Read(g.Store);

    private static string? Read(MemberStore store) =>
        store.Mapped!.TryReadNow(Partition, 1, out var e) ? System.Text.Encoding.UTF8.GetString(e.Payload) : null;
}

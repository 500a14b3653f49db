using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>Checks the companion store at level mapped (storage.md §5, partitions.md §4.6).</summary>
public class MappedStoreTests
{
    private const int Partition = 7;
    private const string Folder = "/data/disk.mapped/";
    private readonly Outbox _box = new();

    [Theory, InlineData(StorageLevel.Disk, true), InlineData(StorageLevel.Disk, false), InlineData(StorageLevel.Mapped, true)]
    public void A_kill_loses_nothing_at_either_level(object own, bool simulated)
    {
        using var member = new TestMember((StorageLevel)own, simulated);
        member.Open();
        ulong directory = member.Store.OpenMapped().Identity.Directory;
        member.Append(1, 1, "own");
        Write(member, "kept");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal(directory, member.Store.Mapped!.Identity.Directory);
        Assert.Equal(("own", "kept"), (member.Read(1), Read(member)));
        Assert.Equal("cache", member.Store.Mapped.Assignments.Find(Partition)!.Group);
        Assert.Equal((member.Store.Identity.Run, 2ul), (member.Store.Mapped.Identity.Run, member.Store.Identity.Starts));
    }

    [Fact]
    public void A_mapped_store_from_an_earlier_run_counts_as_lost()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        ulong before = member.Store.OpenMapped().Identity.Directory;
        member.Settle();
        string path = member.Sim!.Paths.Single(static p =>
            p.StartsWith(Folder, StringComparison.Ordinal) && p.EndsWith("/identity", StringComparison.Ordinal)
        );
        byte[] older;
        using (var file = member.Sim.Open(path, create: false))
            file.Read(0, older = new byte[file.Length]);
        member.KillAndOpen();
        member.Kill();
        using (var file = member.Sim.Open(path, create: false))
            file.Write(0, older);

        member.Open();

        Assert.Null(member.Store.Mapped);
        Assert.NotEqual(before, member.Store.Identity.Mapped);
    }

    [Fact]
    public void A_main_store_from_before_the_mapped_one_is_refused_at_every_start()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Options = member.Options with { ProcessNonce = 1 };
        member.Open();
        member.Store.OpenMapped();
        member.Settle();
        byte[] older;
        using (var file = member.Sim!.Open("/data/disk/identity", create: false))
            file.Read(0, older = new byte[file.Length]);
        member.KillAndOpen();
        member.Kill();
        using (var file = member.Sim.Open("/data/disk/identity", create: false))
            file.Write(0, older);

        for (int start = 0; start < 2; start++)
            Assert.StartsWith("/data/disk is an older copy", Assert.Throws<StorageRefusal>(() => member.Open()).Message);
    }

    /// <summary>Its votes are in files that are not read, so it must not keep its identity as a voter.</summary>
    [Fact]
    public void A_mapped_store_in_the_former_layout_counts_as_lost()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        ulong before = member.Store.Identity.Mapped;
        member.Kill();
        using (var mark = member.Sim!.Open("/data/disk/mapped", create: true))
            mark.Write(0, new byte[8]);
        member.Open();
        Assert.Null(member.Store.Mapped);
        Assert.NotEqual(before, member.Store.Identity.Mapped);
        ulong after = member.Store.Identity.Mapped;
        member.KillAndOpen();
        Assert.Equal(after, member.Store.Identity.Mapped);
    }

    /// <summary>Peers can derive the new id from the handshake.</summary>
    [Fact]
    public void After_a_power_failure_the_mapped_store_is_empty_and_has_a_new_id()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            using var member = new TestMember(StorageLevel.Disk, simulated: true, seed);
            member.Open();
            ulong directory = member.Store.OpenMapped().Identity.Directory,
                own = member.Store.Identity.Directory;
            Write(member, "lost");
            member.Settle();
            member.Sim!.Crash();
            member.Open();
            Assert.Equal(own, member.Store.Identity.Directory);
            Assert.Null(member.Store.Mapped);
            var next = member.Store.OpenMapped();
            Assert.NotEqual(directory, next.Identity.Directory);
            Assert.Equal(DirectoryIds.Mapped(own, member.Store.Identity.Run), next.Identity.Directory);
            Assert.Null(next.Assignments.Find(Partition));
            Assert.Equal(0, next.Journal.Partition(Partition).Map.Last);
            Assert.DoesNotContain(member.Sim.Paths, p => p.Contains(directory.ToString("x16"), StringComparison.Ordinal));
        }
    }

    /// <summary>Files are deleted or damaged while the member is down, so the store has forgotten its votes.</summary>
    [Theory]
    [InlineData("", true), InlineData("identity", true), InlineData("seats", true), InlineData(".segment", true)]
    [InlineData("identity", false), InlineData("seats", false), InlineData(".segment", false)]
    public void Lost_files_change_the_id_of_the_mapped_store_even_without_a_reboot(string which, bool isDeleted)
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        ulong directory = member.Store.OpenMapped().Identity.Directory;
        member.Append(1, 1, "own");
        Write(member, "lost");
        member.Settle();
        member.Kill();
        foreach (string path in member.Sim!.Paths.Where(p => p.StartsWith(Folder, StringComparison.Ordinal)).ToArray())
        {
            if (!path.EndsWith(which, StringComparison.Ordinal))
                continue;
            if (isDeleted)
                member.Sim.Delete(path);
            else
                member.Sim.Open(path, create: false).Truncate(0);
        }
        member.Open();
        Assert.Contains(member.EventLog.Lines, static l => l.Contains("at storage level 'mapped' is lost", StringComparison.Ordinal));
        Assert.Equal("own", member.Read(1));
        Assert.Null(member.Store.Mapped);
        Assert.NotEqual(directory, member.Store.OpenMapped().Identity.Directory);
        ulong next = member.Store.Mapped!.Identity.Directory;
        member.Settle();
        Assert.Equal(next, member.KillAndOpen().Mapped!.Identity.Directory);
    }

    /// <summary>The disk fills up at any point of the creation. The member restarts, and creates the store once there is space.</summary>
    [Fact]
    public void A_mapped_store_that_a_full_disk_left_incomplete_is_created_again()
    {
        bool isCreated = false;
        for (long freeBytes = 0; !isCreated; freeBytes += 2_000)
        {
            using var member = new TestMember(StorageLevel.Disk, simulated: true);
            member.Open();
            member.Settle();
            member.Sim!.Capacity = member.Sim.UsedBytes + freeBytes;
            try
            {
                member.Store.OpenMapped();
                isCreated = true;
            }
            catch (DiskException no)
            {
                Assert.Equal(DiskFailure.Full, no.Failure);
                Assert.Null(member.Store.Mapped);
            }
            AssertMappedStoreRecovers(member);
        }
    }

    /// <summary>The member is killed at any disk operation of the creation, and restarts on a full disk.</summary>
    [Fact]
    public void A_mapped_store_that_a_kill_left_incomplete_is_created_again()
    {
        bool isCreated = false;
        for (long operations = 0; !isCreated; operations++)
        {
            using var member = new TestMember(StorageLevel.Disk, simulated: true);
            member.Open();
            member.Settle();
            member.Sim!.CrashAfter(operations);
            try
            {
                member.Store.OpenMapped();
                isCreated = true;
            }
            catch (SimCrash)
            {
                Assert.Null(member.Store.Mapped);
            }
            AssertMappedStoreRecovers(member);
        }
    }

    /// <summary>
    /// A new cluster starts from the member's data (partitions.md §4.7). It reads both levels, and gets a mapped store of its own. If the
    /// operator reverts to the former identity, the former store is still complete.
    /// </summary>
    [Fact]
    public void A_successor_has_its_own_mapped_store_and_keeps_the_former_one()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Store.OpenMapped();
        Write(member, "former");
        member.Settle();
        member.Kill();
        string former;
        using (MemberStore.Hold(member.Sim!, member.Options))
        using (var untouched = new OverlayDisk(member.Sim!))
        {
            using var read = MemberStore.OpenHeld(untouched, member.Options, member.RandomSource, member.EventLog);
            Assert.Equal("former", Read(read));
            using var next = MemberStore.BeginSuccessor(member.Sim!, member.Options, member.RandomSource, member.EventLog);
            Write(member, "next", next);
            next.BeginClose();
            for (; !next.IsClosed; member.Now += 500)
                Advance(member, next);
            former = MemberStore.ActivateSuccessor(member.Sim!, member.Options);
        }
        Assert.Equal("next", Read(member.Open()));
        member.Kill();
        member.Sim!.Rename(former, StorePaths.Identity(StorePaths.Root(member.Options)));
        Assert.Equal("former", Read(member.Open()));
        member.Store.RemoveOldDirectories();
        member.Settle();
        ulong own = member.Store.Identity.Directory;
        Assert.All(member.Sim.Paths.Where(static p => p.StartsWith(Folder, StringComparison.Ordinal)), p =>
            Assert.StartsWith(Folder + own.ToString("x16"), p, StringComparison.Ordinal)
        );
    }

    /// <summary>Kills the member, starts it on a full disk, frees space, and checks that the mapped store works.</summary>
    private void AssertMappedStoreRecovers(TestMember member)
    {
        member.Kill();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        ulong directory = member.Open().Identity.Mapped;
        Assert.DoesNotContain(member.EventLog.Lines, static l => l.Contains("is lost", StringComparison.Ordinal));
        member.Sim.Capacity = long.MaxValue;
        Assert.Equal(directory, member.Store.OpenMapped().Identity.Directory);
        Write(member, "kept");
        member.KillAndOpen();
        Assert.Equal("kept", Read(member));
    }

    /// <summary>Writes an entry and a replica assignment, and waits until both would survive a kill.</summary>
    private void Write(TestMember member, string text, MemberStore? store = null)
    {
        store ??= member.Store;
        var mapped = store.OpenMapped();
        var log = mapped.Journal.Partition(Partition);
        long version = mapped.Assignments.Set(
            new ReplicaAssignment(Partition, AssignmentState.Begun, "cache", "raft", 1, ClusterConfiguration.None)
        );
        var ticket = _box.PersistAppend(1, 1, [new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(text)))]);
        foreach (ref readonly var v in _box.Actions)
            log.Gather(v, _box.EntriesOf(v));
        _box.Clear();
        for (int i = 0; log.Durable < ticket || mapped.Assignments.Saved < version || mapped.Journal.Segments.Spare < 2; i++)
        {
            Assert.True(i < 20_000, "the writes do not complete");
            member.Now += 500;
            Advance(member, store);
            if (member.Sim is null)
                Thread.Sleep(1);
        }
    }

    private static void Advance(TestMember member, MemberStore store)
    {
        member.Sim?.RunDue(member.Now);
        store.Poll(new Instant(member.Now, 0));
    }

    private static string? Read(TestMember member) => Read(member.Store);

    private static string? Read(MemberStore store) =>
        store.Mapped!.TryReadNow(Partition, 1, out var e) ? System.Text.Encoding.UTF8.GetString(e.Payload) : null;
}

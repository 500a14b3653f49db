using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>Checks the identity file, and which data directories are refused (storage.md §6.1, §7).</summary>
public class IdentityTests
{
    [Fact]
    public void A_bad_slot_never_hides_a_run_that_was_used()
    {
        foreach (int slot in new[] { 0, 1 })
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true);
            member.Open();
            member.KillAndOpen();
            ulong run = member.Store.Identity.Run,
                directory = member.Store.Identity.Directory;
            member.Kill();
            member.Sim!.FlipBit("/data/disk/identity", slot * 4096 + 20);
            member.Open();
            Assert.Equal(run + 1, member.Store.Identity.Run);
            Assert.Equal(directory, member.Store.Identity.Directory);
            member.Kill();
            member.Sim.FlipBit("/data/disk/identity", (1 - slot) * 4096 + 20); // the start has repaired the first slot
            Assert.Equal(run + 2, member.Open().Identity.Run);
        }
    }

    [Fact]
    public void Two_bad_slots_are_refused_with_one_clear_line()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Kill();
        member.Sim!.FlipBit("/data/disk/identity", 30);
        member.Sim.FlipBit("/data/disk/identity", 4096 + 30);
        var r = Assert.Throws<StorageRefusal>(() => member.Open());
        Assert.Contains("/data/disk/identity", r.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', r.Message);
    }

    [Fact]
    public void Segments_without_an_identity_are_refused()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Kill();
        member.Sim!.Delete("/data/disk/identity");
        Assert.Contains("no identity", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_of_another_member_is_refused()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Kill();
        member.Options = new StorageOptions
        {
            DataDirectory = "/data",
            Self = new ReplicaId(2),
            SegmentBytes = 128 * 1024,
            MaxEntryBytes = 8192,
        };
        Assert.Contains("belongs to member 1", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_smaller_than_four_entries_and_an_opening_is_refused()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 64 * 1024, maxEntryBytes: 16 * 1024);
        Assert.Contains("SegmentBytes", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
        Assert.Empty(member.Sim!.Paths);
        member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 64 * 1024, maxEntryBytes: 4 * 1024);
        member.Open();
        Assert.Contains(
            "partition",
            Assert
                .Throws<StorageRefusal>(() =>
                {
                    for (int p = 0; p < 100; p++)
                        member.Store.Journal.Partition(p);
                })
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_saved_bootstrap_state_survives_a_crash_at_any_point()
    {
        for (ulong seed = 1; seed < 60; seed++)
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true, seed: seed);
            member.Open();
            member.Store.Identity.Save(9, "first"u8, formed: false);
            member.Sim!.CrashAfter((long)(seed % 6));
            bool saved = false;
            try
            {
                member.Store.Identity.Save(9, "second"u8, formed: true);
                saved = true;
            }
            catch (SimCrash)
            {
                saved = false;
            }
            member.Sim.Crash();
            member.Open();
            string text = System.Text.Encoding.UTF8.GetString(member.Store.Identity.BootstrapState.Span);
            Assert.True(text == "second" || (!saved && text == "first"), text);
            Assert.Equal(text == "second", member.Store.Identity.Formed);
        }
    }

    [Fact]
    public void A_mapped_directory_gets_a_new_id_after_a_reboot()
    {
        var member = new TestMember(StorageLevel.Mapped, simulated: true);
        member.Open();
        ulong directory = member.Store.Identity.Directory;
        member.Append(1, 1, "a");
        member.Settle();
        Assert.Equal(directory, member.KillAndOpen().Identity.Directory);
        Assert.Equal("a", member.Read(1));
        member.Kill();
        var again = new SimDiskOfAnotherBoot(member.Sim!);
        var store = MemberStore.Open(again, member.Options, member.RandomSource, member.EventLog);
        Assert.NotEqual(directory, store.Identity.Directory);
        Assert.True(store.Fresh);
        Assert.Equal(0, store.Journal.Partition(0).Map.Last);
    }

    [Fact]
    public void Level_memory_creates_no_file()
    {
        var member = new TestMember(StorageLevel.Memory, simulated: true);
        member.Open();
        member.Append(1, 1, "a");
        member.Settle();
        Assert.Empty(member.Sim!.Paths);
        Assert.True(member.Store.Fresh);
    }

    /// <summary>The same files after a reboot.</summary>
    private sealed class SimDiskOfAnotherBoot(SimDisk disk) : IDisk
    {
        public string BootId => "another";

        public string[] List(string directory) => disk.List(directory);

        public string[] ListDirectories(string directory) => disk.ListDirectories(directory);

        public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

        public bool Exists(string path) => disk.Exists(path);

        public IDiskFile Open(string path, bool create) => disk.Open(path, create);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public void Delete(string path) => disk.Delete(path);

        public void SyncDirectory(string directory) => disk.SyncDirectory(directory);

        public IDisposable Lock(string directory) => disk.Lock(directory);

        public void Submit(DiskQueue queue, DiskWork work) => disk.Submit(queue, work);

        public bool TryComplete(out DiskWork work) => disk.TryComplete(out work);
    }

    [Fact]
    public void A_prepared_directory_is_created_once_and_never_gets_a_new_id()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Options = member.Options with { Prepared = true };
        Assert.Contains("holds no identity", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
        ulong directory = MemberStore.Prepare(member.Disk, member.Options, member.RandomSource);
        Assert.Contains(
            "already belongs to a member",
            Assert.Throws<StorageRefusal>(() => MemberStore.Prepare(member.Disk, member.Options, member.RandomSource)).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(directory, member.Open().Identity.Directory);
        var ticket = member.Append(1, 1, "a");
        while (member.Log.Durable < ticket)
            member.Advance(100);
        Assert.Equal(directory, member.KillAndOpen().Identity.Directory);
        member.Kill();

        // Delete the journal. A member without a prepared identity would rejoin under a new directory id.
        string folder = "/data/disk/" + directory.ToString("x16");
        foreach (string file in member.Disk.List(folder))
            member.Disk.Delete(folder + "/" + file);
        Assert.Contains("has lost its votes", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
        Assert.Contains("has lost its votes", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_prepared_directory_at_level_mapped_is_refused_after_a_reboot()
    {
        var member = new TestMember(StorageLevel.Mapped, simulated: true);
        member.Options = member.Options with { Prepared = true };
        MemberStore.Prepare(member.Disk, member.Options, member.RandomSource);
        member.Open();
        member.KillAndOpen();
        member.Kill();
        member.Sim!.Crash();
        Assert.Contains("the machine was down", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
        Assert.Throws<StorageRefusal>(() =>
            MemberStore.Prepare(member.Disk, member.Options with { Level = StorageLevel.Memory }, member.RandomSource)
        );
    }
}

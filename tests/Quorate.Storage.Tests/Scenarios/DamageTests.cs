using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks how recovery handles torn, damaged and missing batches, and how failed writes stop the member (storage.md §2).</summary>
public class DamageTests
{
    [Fact]
    public void A_flipped_bit_in_an_entry_is_reported_and_marked_and_nothing_else_is_lost()
    {
        var member = StartWithEntries();
        member.Kill();
        var bad = BatchOf(member, 20);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 40);
        member.Open();
        var r = member.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(40, r.Log.Last);
        Assert.Equal(new DamagedEntry(3, 20), Assert.Single(r.Mark));
        var d = Assert.Single(member.Store.Damage);
        Assert.Equal((bad.Segment.Path, bad.Header.Offset, 0, 20L), (d.File, d.Offset, d.Partition, d.First));
        Assert.Null(member.Read(20));
        Assert.StartsWith("entry 19", member.Read(19), StringComparison.Ordinal);
        Assert.StartsWith("entry 40", member.Read(40), StringComparison.Ordinal);
        Assert.Contains(bad.Segment.Path, member.Store.SoleVoterRefusal(0)!.Message, StringComparison.Ordinal);

        // The entry stays in the mark across a restart, until a put repairs it.
        member.KillAndOpen();
        Assert.Single(member.Log.Mark);
        var entry = new Entry(EntryKind.Command, Payload.Of("repaired"u8.ToArray()));
        member.Log.Gather(
            new OutboxAction
            {
                Kind = OutboxActionKind.Persist,
                Persist = PersistKind.Put,
                First = 20,
                Term = 3,
                Ticket = new Ticket(1),
            },
            [entry]
        );
        Assert.Empty(member.Log.Mark);
        member.Settle();
        member.KillAndOpen();
        Assert.Empty(member.Log.Mark);
        Assert.Equal("repaired", member.Read(20));
        Assert.Equal(40, member.Log.Map.Last);
    }

    [Fact]
    public void A_mark_outlives_the_batch_that_was_damaged()
    {
        var member = StartWithEntries();
        member.Kill();
        var bad = BatchOf(member, 1);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 40);
        member.Open();
        Assert.Equal(new DamagedEntry(3, 1), Assert.Single(member.Log.Mark));
        member.Append(41, 3, "behind the opening");
        member.Settle();
        member.Kill();
        Assert.True(Scan(member).Found.Values.Max(b => b.Header.Needed) > bad.Header.Number, "the damaged batch is still needed");
        member.Open();
        Assert.Equal(new DamagedEntry(3, 1), Assert.Single(member.Log.Mark));
        Assert.StartsWith("entry 2 ", member.Read(2), StringComparison.Ordinal);
        Assert.Equal(41, member.Log.Map.Last);
    }

    [Fact]
    public void An_unreadable_block_counts_as_damage()
    {
        var member = StartWithEntries();
        member.Kill();
        var bad = BatchOf(member, 20);
        member.Sim!.MakeUnreadable(bad.Segment.Path, bad.Header.Offset); // front header and region share the block
        member.Open();
        Assert.Equal(20, Assert.Single(member.Log.Mark).Index);
        Assert.Equal(40, member.Log.Map.Last);
    }

    [Fact]
    public void A_damaged_header_is_replaced_by_its_other_copy()
    {
        foreach (bool front in new[] { true, false })
        {
            var member = StartWithEntries();
            member.Kill();
            var bad = BatchOf(member, 20);
            member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + (front ? 60 : bad.Header.BackOffset + 60));
            member.Open();
            Assert.Empty(member.Log.Mark);
            Assert.Equal(40, member.Log.Map.Last);
            Assert.Contains(member.EventLog.Lines, l => l.Contains("the other copy was used", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void A_batch_without_any_header_stops_a_single_member_and_changes_no_segment()
    {
        var member = StartWithEntries();
        member.Kill();
        var bad = BatchOf(member, 20);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + 60);
        member.Sim.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.BackOffset + 60);
        var before = member.Sim.Peek(bad.Segment.Path);
        var refusal = Assert.Throws<StorageRefusal>(() => member.Open());
        Assert.Contains(bad.Segment.Path, refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"offset {bad.Header.Offset}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, member.Sim.Peek(bad.Segment.Path));
    }

    [Fact]
    public void A_batch_without_any_header_gives_a_member_among_three_a_new_directory_and_keeps_the_old_files()
    {
        var member = StartWithEntries();
        var c = new ClusterConfiguration([
            new(new ReplicaId(1), 5, true, "h:1"),
            new(new ReplicaId(2), 6, true, "h:2"),
            new(new ReplicaId(3), 7, true, "h:3"),
        ]);
        member.AppendTo(0, 41, 3, new Entry(EntryKind.Configuration, Payload.Of(c.Encode())));
        member.Settle();
        member.Advance(200_000);
        member.Settle();
        ulong old = member.Store.Identity.Directory;
        member.Store.Identity.Save(77, "list"u8, formed: true);
        member.Kill();
        var bad = BatchOf(member, 20);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + 60);
        member.Sim.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.BackOffset + 60);
        member.Open();
        Assert.True(member.Store.Fresh);
        Assert.NotEqual(old, member.Store.Identity.Directory);
        Assert.True(member.Store.Identity.Formed);
        Assert.Equal(77ul, member.Store.Identity.ClusterId);
        Assert.Equal(0, member.Log.Map.Last);
        Assert.True(member.Log.Promise.Term == 0);
        Assert.True(member.Sim.Exists(bad.Segment.Path));
        member.Settle();
        member.Store.RemoveOldDirectories();
        member.Settle();
        Assert.False(member.Sim.Exists(bad.Segment.Path));
        member.Append(1, 9, "again");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal("again", member.Read(1));
        Assert.False(member.Store.Fresh);
    }

    /// <summary>
    /// This member has the only replica of a partition, whose configuration is the initial one and so is in no entry (partitions.md §4.2).
    /// When a batch of unknown content is lost, the decision to reset the directory must include that partition.
    /// </summary>
    [Fact]
    public void A_partition_with_its_initial_configuration_is_considered_when_a_batch_is_lost()
    {
        var member = StartWithEntries();
        var alone = new ClusterConfiguration([new(new ReplicaId(1), member.Store.Identity.Directory, true, "h:1")]);
        long written = member.Store.Assignments.Set(new ReplicaAssignment(5, AssignmentState.Begun, "orders", "raft", 1, alone));
        while (member.Store.Assignments.Saved < written)
            member.Advance(1_000);
        member.Kill();
        var bad = BatchOf(member, 20);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + 60);
        member.Sim.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.BackOffset + 60);
        var asked = new List<int>();
        member.Options = member.Options with
        {
            MayResetDirectory = lost =>
            {
                asked.AddRange(lost.Configurations.Where(static c => c.Configuration.VoterCount == 1).Select(static c => c.Partition));
                return false;
            },
        };
        Assert.Throws<StorageRefusal>(() => member.Open());
        Assert.Equal([5], asked);
    }

    [Fact]
    public void Missing_segments_are_a_loss_and_not_a_new_journal()
    {
        var member = StartWithEntries();
        member.Kill();
        foreach (string f in member.Sim!.Paths.Where(f => f.EndsWith(".segment", StringComparison.Ordinal)).ToArray())
            member.Sim.Delete(f);
        Assert.Contains("files are missing", Assert.Throws<StorageRefusal>(() => member.Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_torn_last_batch_is_discarded_and_repeated_crashes_cause_no_damage()
    {
        int cuts = 0;
        ulong seeds = Amounts.Of(50, 150);
        for (ulong seed = 1; seed < seeds; seed++)
        {
            var member = StartWithEntries(seed, entries: 3);
            for (int k = 0; k < 4; k++)
            {
                long next = member.Log.Map.Last + 1;
                member.Append(next, 3, [.. Enumerable.Range(0, 20).Select(i => new string((char)('a' + k), 700))]);
                member.Store.Poll(new Instant(member.Now += 10, 0)); // submitted, but not yet written
                member.Sim!.Crash();
                member.Open();
                Assert.True(
                    member.Log.Map.Last == next - 1 || member.Log.Map.Last == next + 19,
                    $"seed {seed}: last {member.Log.Map.Last}"
                );
                Assert.Empty(member.Log.Mark);
            }
            cuts += member.EventLog.Lines.Count(l => l.Contains("torn and is discarded", StringComparison.Ordinal));
            member.Settle();
            Assert.True(member.Store.Journal.Segments.Ring <= 2, "the crashes have used up segments");
        }
        Assert.True(cuts > (int)seeds / 7, $"{cuts} torn batches are too few");
    }

    [Fact]
    public void A_clean_restart_after_a_restart_adds_no_opening()
    {
        var member = StartWithEntries();
        member.KillAndOpen();
        ulong highest = Scan(member).Found.Keys.Last();
        member.KillAndOpen();
        member.KillAndOpen();
        Assert.Equal(highest, Scan(member).Found.Keys.Last());
    }

    [Fact]
    public void Recovery_makes_the_page_cache_durable_before_it_relies_on_it()
    {
        for (ulong seed = 1; seed < 60; seed++)
        {
            var member = StartWithEntries(seed, entries: 3);
            member.Sim!.JournalMicros = (10, 10);
            member.Append(4, 3, "written, never synced");
            member.Sim.FailOnce(SimDiskOp.Sync, 0, DiskFailure.Broken, ".segment"); // the failed sync marks the pages as clean
            member.Advance();
            member.Advance(1_000);
            member.Advance(1_000);
            Assert.NotNull(member.Store.Failed);
            Assert.True(member.Log.Durable.Value < 4 + 1, "a write was acknowledged although its sync failed");
            member.Sim.Kill();
            member.Open();
            long last = member.Log.Map.Last;
            Assert.Equal(4, last); // the page cache has the entry
            member.Sim.Crash();
            member.Open();
            Assert.Equal(4, member.Log.Map.Last); // recovery has made it durable
        }
    }

    [Fact]
    public void A_failed_write_stops_the_member_and_is_not_retried()
    {
        var member = StartWithEntries(entries: 3);
        var durable = member.Log.Durable;
        member.Sim!.FailOnce(SimDiskOp.Write, 0, DiskFailure.Broken, ".segment");
        member.Append(4, 3, "x");
        for (int i = 0; i < 10; i++)
            member.Advance(1_000);
        Assert.Contains(".segment", member.Store.Failed!.Message, StringComparison.Ordinal);
        Assert.Equal(durable, member.Log.Durable);
    }

    [Theory]
    [InlineData(".segment.part", DiskFailure.Broken), InlineData("reserve", DiskFailure.Broken)]
    [InlineData(".segment.part", DiskFailure.Full), InlineData("reserve", DiskFailure.Full)]
    public void A_failed_sync_of_a_preallocated_file_stops_the_member_unless_the_disk_is_only_full(string file, DiskFailure failure)
    {
        var member = StartWithEntries(entries: 3);
        member.Kill();
        member.Open(); // until it is reopened, a segment in use keeps the name under which it was created
        bool hasFailed = false;
        member.Sim!.Struck += _ => hasFailed = true;
        member.Sim.FailOnce(SimDiskOp.Sync, 0, failure, file);
        for (int i = 4; i < 1_000 && !hasFailed; i++)
        {
            member.Append(i, 3, new string('x', 2_000));
            member.Log.SnapshotDue(i * 2_000);
            member.Advance(1_000);
        }
        for (int i = 0; i < 10; i++)
            member.Advance(1_000);
        Assert.True(hasFailed);
        Assert.Equal(failure == DiskFailure.Broken, member.Store.Failed is not null);
    }

    [Theory, InlineData("rules"), InlineData("groups"), InlineData("abandon")]
    public void A_failed_write_of_the_identity_stops_the_member_without_an_exception(string change)
    {
        var member = StartWithEntries(entries: 3);
        member.Sim!.FailOnce(SimDiskOp.Write, 0, DiskFailure.Broken, "identity");
        if (change == "rules")
            member.Store.UseRules(Since.ConfirmedFences);
        else if (change == "groups")
            member.Store.UsesGroups = true;
        else
            Assert.False(member.Store.IdentityWriter.TryAbandonDirectory(new SeededRandom(1)));
        member.Advance(1_000);
        Assert.Contains("identity", member.Store.Failed!.Message, StringComparison.Ordinal);
    }
}

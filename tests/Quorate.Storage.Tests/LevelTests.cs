namespace Quorate.Storage.Tests;

/// <summary>Runs the same tests at all three storage levels, on the simulated and the real disk (DESIGN §2).</summary>
public class LevelTests
{
    public static TheoryData<object, bool, bool> Disks
    {
        get
        {
            var disks = new TheoryData<object, bool, bool>
            {
                { StorageLevel.Mapped, false, false },
                { StorageLevel.Disk, false, false },
                { StorageLevel.Disk, false, true },
            };
            if (OperatingSystem.IsWindows())
                return disks; // see TestMember
            foreach (var level in new[] { StorageLevel.Memory, StorageLevel.Mapped, StorageLevel.Disk })
                disks.Add(level, true, false);
            return disks;
        }
    }

    [Theory, MemberData(nameof(Disks))]
    public void Entries_are_readable_at_once_and_durable_after_a_later_poll(object level, bool simulated, bool portable)
    {
        using var member = new TestMember((StorageLevel)level, simulated, portable: portable);
        member.Open();
        member.Append(1, 1, "a", "b");
        var ticket = member.Append(3, 2, "c");
        Assert.Equal("b", member.Read(2));
        Assert.Equal("c", member.Read(3));
        Assert.True(member.Log.Durable.IsNone);
        member.Settle();
        Assert.Equal(ticket, member.Log.Durable);
        Assert.Equal(3, member.Log.Map.Last);
        Assert.Null(member.Read(4));
    }

    /// <summary>A single member that starts at another level has an empty state, so it must report where its data is.</summary>
    [Theory, InlineData(StorageLevel.Memory), InlineData(StorageLevel.Mapped)]
    public void A_start_at_another_level_warns_that_the_existing_data_is_not_used(object other)
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Append(1, 1, "kept");
        member.Settle();
        member.Options = member.Options with { Level = (StorageLevel)other };
        member.KillAndOpen();
        Assert.Contains("storage=disk", Assert.Single(member.EventLog.Lines, l => l.StartsWith('2')), StringComparison.Ordinal);
        member.Options = member.Options with { Level = StorageLevel.Disk };
        member.KillAndOpen();
        Assert.Equal("kept", member.Read(1));
        Assert.Single(member.EventLog.Lines, l => l.StartsWith('2'));
    }

    [Theory, MemberData(nameof(Disks))]
    public void A_kill_loses_no_durable_write(object level, bool simulated, bool portable)
    {
        if ((StorageLevel)level == StorageLevel.Memory)
            return; // nothing survives the process at this level
        using var member = new TestMember((StorageLevel)level, simulated, portable: portable);
        member.Open();
        member.Vote(7, 2);
        for (int i = 1; i <= 300; i++)
        {
            member.Append(i, 7, $"entry {i}");
            if (i % 7 == 0)
                member.Advance(200);
        }
        member.Settle();
        member.KillAndOpen();
        var r = member.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(new Promise(7, 2, 14), r.Promise);
        Assert.Equal(300, r.Log.Last);
        Assert.Equal(7ul, r.Log.LastTerm);
        for (int i = 1; i <= 300; i++)
            Assert.Equal($"entry {i}", member.Read(i));
        member.Append(301, 8, "next");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal("next", member.Read(301));
        Assert.Equal(3ul, member.Store.Identity.Run);
    }

    [Theory, MemberData(nameof(Disks))]
    public void A_snapshot_is_restored_slice_by_slice_and_shortens_the_log(object level, bool simulated, bool portable)
    {
        using var member = new TestMember((StorageLevel)level, simulated, portable: portable);
        member.Open();
        var c = new ClusterConfiguration([new(new ReplicaId(1), 5, true, "h:1")]);
        member.AppendTo(0, 1, 1, new Entry(EntryKind.Configuration, Payload.Of(c.Encode())));
        for (int i = 2; i <= 100; i++)
            member.Append(i, 1, new string('x', 3000));
        member.Settle();
        string big = new('s', 3_000_000);
        var e = member.Snapshot(90, 1, "first", big, "", "last");
        Assert.Equal(SnapshotEventKind.Stored, e.Kind);
        member.LogBegin(80, 1, e.Identity);
        for (int i = 101; i <= 300; i++)
        {
            member.Append(i, 1, new string('y', 3000));
            member.Advance(100);
        }
        member.Settle();
        if ((StorageLevel)level != StorageLevel.Memory)
            member.KillAndOpen();
        var r = member.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(80, r.Log.BeginIndex);
        Assert.Equal(300, r.Log.Last);
        if ((StorageLevel)level != StorageLevel.Memory)
            Assert.Equal(90, r.Snapshot.Index);
        Assert.Equal(1, Assert.Single(r.Configurations).Index);
        var reader = member.Store.Snapshots.OpenForRestore(member.Store.Snapshots.Newest(0));
        var slices = new List<string>();
        while (reader.ReadSlice(out var s))
            slices.Add(System.Text.Encoding.UTF8.GetString(s));
        Assert.False(reader.Failed);
        Assert.Equal(["first", big, "", "last"], slices);
        Assert.Equal(c.ToString(), reader.Configuration!.Configuration.ToString());
    }

    [Theory, MemberData(nameof(Disks))]
    public void A_leaders_snapshot_is_received_and_installed(object level, bool simulated, bool portable)
    {
        using var from = new TestMember((StorageLevel)level, simulated, seed: 3, portable: portable);
        from.Open();
        for (int i = 1; i <= 50; i++)
            from.Append(i, 2, "e" + i);
        from.Settle();
        from.Snapshot(40, 2, "state");
        var body = from.Store.Snapshots.Newest(0);
        var raw = from.ReadSnapshot(body);

        using var member = new TestMember((StorageLevel)level, simulated, portable: portable);
        member.Open();
        member.Append(1, 1, "stale");
        var receiver = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        for (int at = 0; at < raw.Length; at += 1000)
            receiver.Append(raw.AsSpan(at, Math.Min(1000, raw.Length - at)));
        receiver.Finish();
        var e = member.NextEvent();
        Assert.Equal(SnapshotEventKind.Received, e.Kind);
        member.OutboxOf().PersistSwitch(e.Body, keepTail: false);
        member.Gather();
        member.Append(41, 3, "new");
        member.Settle();
        if ((StorageLevel)level != StorageLevel.Memory)
            member.KillAndOpen();
        Assert.Equal(40, member.Log.Map.BeginIndex);
        Assert.Equal("new", member.Read(41));
        var reader = member.Store.Snapshots.OpenForRestore(member.Store.Snapshots.Newest(0));
        Assert.True(reader.ReadSlice(out var s));
        Assert.Equal("state", System.Text.Encoding.UTF8.GetString(s));
    }
}

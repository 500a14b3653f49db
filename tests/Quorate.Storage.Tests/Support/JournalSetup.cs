namespace Quorate.Storage.Tests;

/// <summary>Prepares journals on the simulated disk, and inspects their batches.</summary>
internal static class JournalSetup
{
    /// <summary>Starts a member with a vote and entries of term 3, each in its own batch, followed by the empty batch.</summary>
    public static TestMember StartWithEntries(ulong seed = 1, int entries = 40)
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, seed: seed);
        member.Open();
        member.Vote(3, 1);
        for (int i = 1; i <= entries; i++)
        {
            member.Append(i, 3, $"entry {i} " + new string('e', 200));
            member.Advance(1_000);
        }
        member.Settle();
        member.Advance(200_000);
        member.Settle();
        return member;
    }

    /// <summary>Finds the batch that holds an entry.</summary>
    public static FoundBatch BatchOf(TestMember member, long index)
    {
        foreach (var b in Scan(member).Found.Values)
        foreach (var op in b.Header.Ops)
            if (op.HasBytes && op.First <= index && op.Last >= index)
                return b;
        throw new InvalidOperationException();
    }

    public static JournalScan Scan(TestMember member)
    {
        var scan = new JournalScan(IdentityFile.Load(member.Sim!, "/data/disk", member.Options).Key.ToArray());
        foreach (string f in member.Sim!.Paths.Where(f => f.EndsWith(".segment", StringComparison.Ordinal)).ToArray())
        {
            StorePaths.TrySegmentNumber(Path.GetFileName(f), out ulong number);
            scan.Read(new Segment(number, f, member.Sim.Open(f, create: false), (int)member.Sim.LengthOf(f)));
        }
        return scan;
    }

    /// <summary>Gathers one write of a partition with the next ticket.</summary>
    public static void Persist(TestMember member, int partition, OutboxAction action, params Entry[] entries)
    {
        var box = member.OutboxOf(partition);
        box.LastTicket = new Ticket(box.LastTicket.Value + 1);
        action.Kind = OutboxActionKind.Persist;
        action.Ticket = box.LastTicket;
        member.Store.Journal.Partition(partition).Gather(action, entries);
    }
}

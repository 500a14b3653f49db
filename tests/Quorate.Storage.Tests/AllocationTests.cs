namespace Quorate.Storage.Tests;

/// <summary>In its steady state, the journal allocates nothing per entry (DESIGN §9).</summary>
public class AllocationTests
{
    [Fact]
    [Trait("Tier", "Slow")]
    public void Gathering_sealing_and_completing_allocate_nothing_per_entry()
    {
        using var member = new TestMember(
            StorageLevel.Disk,
            simulated: false,
            segmentBytes: 4 * 1024 * 1024,
            maxEntryBytes: 64 * 1024,
            recentBytes: 8 * 1024 * 1024
        );
        member.Open();
        member.Settle();
        var payload = Payload.Of(new byte[120]);
        var entries = new Entry[8];
        Array.Fill(entries, new Entry(EntryKind.Command, payload));
        var box = new Outbox();
        long index = 1;
        var stored = default(SnapshotIdentity);
        void Turn()
        {
            for (int k = 0; k < 4; k++)
            {
                box.PersistAppend(index, 1, entries);
                index += entries.Length;
            }
            if (index % 1024 == 1 && index > 4096)
            {
                stored = new SnapshotIdentity(index - 2048, 1, 0);
                box.PersistLogBegin(index - 2048, 1, stored);
            }
            foreach (ref readonly var v in box.Actions)
                member.Log.Gather(v, box.EntriesOf(v));
            box.Clear();
            member.Now += 50;
            member.Store.Poll(new Instant(member.Now, 0));
            while (box.LastTicket.Value - member.Log.Durable.Value > 100) // wait for the disk, as flow control would
            {
                Thread.Yield(); // Wine cannot stop a spinning thread for a collection, for which the disk's thread may be waiting
                member.Store.Poll(new Instant(member.Now, 0));
            }
        }
        for (int i = 0; i < 3_000; i++)
            Turn();
        long before = GC.GetAllocatedBytesForCurrentThread(),
            from = index,
            batches = member.Store.Journal.BatchesWritten;
        for (int i = 0; i < (int)Amounts.Of(8_000, 20_000); i++)
            Turn();
        long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        // Only the creation of segments and a few growing arrays allocate.
        Assert.True(
            bytes < (index - from) / 4,
            $"{bytes} bytes for {index - from} entries in {member.Store.Journal.BatchesWritten - batches} batches"
        );
    }
}

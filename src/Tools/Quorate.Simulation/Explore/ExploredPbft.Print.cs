using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Explore;

/// <summary>
/// The canonical state of a PBFT core without checkpoints (DESIGN §3, Copies and prints). Votes that are too few to have an effect are
/// excluded: a step that changes nothing else is dropped, and those votes stay in flight.
/// </summary>
internal sealed partial class ExploredPbft
{
    private readonly ByteWriter _bytes = new(256);
    private readonly Dictionary<uint, Digest> _decided = []; // by the entry's checksum

    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var s = StateOf(node);
        print.Add(s.View.Packed);
        print.Add(s.Active);
        print.Add(s.Complains);
        print.Add(s.OpensView);
        print.Add(s.OpenedUpTo);
        print.Add(s.Next);
        for (long n = 1; n <= s.Slots.Length; n++)
            if (s.Find(n) is { } slot)
                AddSlot(ref print, slot);
        if (s is { IsPrimary: true, Active: false, OpensView: false })
            foreach (var change in s.ViewChanges)
                AddChange(ref print, change?.Statement);
        foreach (var queue in s.Queues.Origins)
        foreach (var w in queue.Waiting)
        {
            print.Add(queue.Origin);
            w.Envelope.Digest.AddTo(ref print);
            print.Add(w.Assigned);
        }
        if (!_crashes)
            return;
        foreach (var record in node.DiskRecords)
            print.Add((ulong)record.Checksum);
    }

    /// <summary>Ignores whose signatures a certificate contains, and everything in a NEW-VIEW except its view and orders.</summary>
    public override ulong FingerprintOf(ExploredNode sender, ProtocolMessage message, ReadOnlySpan<byte> bytes)
    {
        var print = new Fingerprint();
        switch (message)
        {
            case Signed<ViewChange> m:
                print.Add((ulong)StatementTag.ViewChange);
                AddChange(ref print, m.Statement);
                break;
            case Signed<NewView> m:
                print.Add((ulong)StatementTag.NewView);
                print.Add(m.Statement.View.Packed);
                foreach (var order in m.Statement.Orders)
                    order.Statement.Digest.AddTo(ref print);
                break;
            case Decisions m:
                print.Add(m.First);
                AddLog(ref print, sender.Memory);
                break;
            default:
                return base.FingerprintOf(sender, message, bytes);
        }
        return print.Value;
    }

    private static void AddSlot(ref Fingerprint print, PbftSlot slot)
    {
        if (slot is { Order: null, Early: null, Certificate: null, Decision: null, Fetched.Length: 0, Batch: null })
            return;
        print.Add(slot.Number);
        (slot.Order?.Statement.Digest ?? default).AddTo(ref print);
        (slot.Early?.Order.Statement.Digest ?? default).AddTo(ref print);
        print.Add(slot.Batch is not null);
        print.Add(slot.Voted);
        print.Add(slot.Prepared);
        print.Add(slot.Decision is not null);
        print.Add(slot.Certificate?.View.Packed ?? ulong.MaxValue);
        (slot.Certificate?.Digest ?? default).AddTo(ref print);
        foreach (var batch in slot.Fetched)
            batch.Digest.AddTo(ref print);
    }

    private static void AddChange(ref Fingerprint print, ViewChange? change)
    {
        print.Add(change is not null);
        if (change is null)
            return;
        print.Add(change.View.Packed);
        foreach (var p in change.Prepared)
        {
            print.Add(p.Slot);
            print.Add(p.View.Packed);
            p.Digest.AddTo(ref print);
        }
    }

    /// <summary>Ignores the certificates of decisions, which may differ between members.</summary>
    public override void AddLog(ref Fingerprint print, ExploredLog log)
    {
        print.Add(log.Last);
        foreach (var slot in log.Slots)
        {
            if (!_decided.TryGetValue(slot.Entry.Payload.Checksum, out var digest))
                _decided.Add(slot.Entry.Payload.Checksum, digest = Decision.Read(slot.Entry.Payload.Span.ToArray())!.Batch.Digest);
            digest.AddTo(ref print);
        }
    }
}

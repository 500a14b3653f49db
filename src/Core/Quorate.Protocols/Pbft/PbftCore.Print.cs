namespace Quorate.Protocols.Pbft;

/// <summary>
/// Computes the state fingerprint (DESIGN §3). Deadlines count only as armed or not, tickets are relative to the durable mark, and rounds
/// to the newest one.
/// </summary>
internal sealed partial class PbftCore
{
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Id.Value);
        print.Add(S.Self.Directory);
        print.Add(S.View.Packed);
        print.Add(S.Active);
        print.Add(S.Complains);
        print.Add(S.Low);
        S.Log.AddTo(ref print);
        print.Add(S.Snapshot.Index);
        print.Add(S.Executed);
        print.Add(S.StateLost);
        print.Add(S.Next);
        print.Add(S.ViewTicket > durable ? S.ViewTicket.Value - durable.Value : 0);
        print.Add(S.PendingStable?.State.Slot ?? 0);
        print.Add(S.OpensView);
        print.Add(S.OpenedUpTo);
        for (long n = S.Low + 1; n <= S.Low + S.Slots.Length; n++)
            if (S.Find(n) is { } slot)
                AddSlot(ref print, slot);
        foreach (var m in S.ViewChanges)
            AddViewChange(ref print, m?.Statement);
        foreach (var (slot, votes) in S.Checkpoints)
        {
            print.Add(slot);
            foreach (var v in votes)
                v?.Statement.State.State.AddTo(ref print);
        }
        foreach (var queue in S.Queues.Origins)
        foreach (var w in queue.Waiting)
        {
            print.Add(queue.Origin);
            w.Envelope.Digest.AddTo(ref print);
            print.Add(w.Assigned);
        }
        foreach (var p in S.Peers)
            AddPeer(ref print, p);
        foreach (var d in S.Mark)
            print.Add(d.Index);
        print.Add(S.Proposals.Count);
        print.Add(S.ViewDeadline != Instant.Never);
        if (S.Transfer is not { } t)
            return;
        print.Add(t.Slot);
        foreach (bool held in t.Held)
            print.Add(held);
    }

    private static void AddSlot(ref Fingerprint print, PbftSlot slot)
    {
        print.Add(slot.Number);
        slot.Order?.Statement.Digest.AddTo(ref print);
        print.Add(slot.Batch is not null);
        print.Add(slot.Early is not null);
        print.Add(slot.Voted);
        print.Add(slot.Prepared);
        foreach (var p in slot.Prepares)
            AddVote(ref print, p?.Statement);
        foreach (var c in slot.Commits)
            AddVote(ref print, c?.Statement);
        if (slot.Certificate is not { } held)
            return;
        print.Add(held.View.Packed);
        held.Digest.AddTo(ref print);
    }

    private static void AddVote(ref Fingerprint print, SlotStatement? vote)
    {
        print.Add(vote is not null);
        vote?.Digest.AddTo(ref print);
    }

    private static void AddViewChange(ref Fingerprint print, ViewChange? change)
    {
        print.Add(change is not null);
        if (change is null)
            return;
        print.Add(change.View.Packed);
        print.Add(change.StableSlot);
        foreach (var p in change.Prepared)
        {
            print.Add(p.Slot);
            print.Add(p.View.Packed);
        }
    }

    private void AddPeer(ref Fingerprint print, PbftPeer peer)
    {
        print.Add((ulong)peer.Signer.Id.Value);
        print.Add(S.Round - peer.Echoed);
        if (peer.LastStatus is not { } said)
            return;
        print.Add(said.View.Packed);
        print.Add(said.Active);
        print.Add(said.Complains);
        print.Add(said.Decided);
        print.Add(said.Stable);
    }
}

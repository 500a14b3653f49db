namespace Quorate.Protocols.AtomicCommit;

/// <summary>Computes the state fingerprint for the explorer.</summary>
internal sealed partial class ThreePhaseCore
{
    private protected override void AddTransactions(ref Fingerprint print, Ticket durable)
    {
        foreach (var t in S.Sites.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.State);
            print.Add(t.Attempt);
            print.Add(PendingTickets(t.Ticket, durable));
            print.Add(t.Restarted);
            print.Add(t.IsReadOnly);
            print.Add(t.Done);
            Add(ref print, t.AlsoRestarted);
            Add(ref print, t.Unacknowledged);
            print.Add(t.Deadline == Instant.Never);
            if (t.Lead is not { } lead) continue;
            print.Add(lead.Attempt);
            print.Add((ulong)lead.Step);
            Add(ref print, lead.Missing);
            foreach (var (id, state) in lead.States) print.Add((ulong)id.Value << 8 | (ulong)state);
        }
        print.Add(S.Sites.Count);
    }
}

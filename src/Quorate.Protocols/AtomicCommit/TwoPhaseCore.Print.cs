namespace Quorate.Protocols.AtomicCommit;

/// <summary>Computes the state fingerprint for the explorer.</summary>
internal sealed partial class TwoPhaseCore
{
    private protected override void AddTransactions(ref Fingerprint print, Ticket durable)
    {
        foreach (var t in S.Coordinated.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.Phase);
            Add(ref print, t.Participants);
            foreach (var vote in t.Votes) print.Add((ulong)vote);
            print.Add(PendingTickets(t.Ticket, durable));
        }
        print.Add(S.Coordinated.Count);
        foreach (var t in S.Joined.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.Phase);
            Add(ref print, t.Participants);
            print.Add(PendingTickets(t.Ticket, durable));
            print.Add(t.Inquiries > _options.CoordinatorOnlyInquiries);
        }
        print.Add(S.Joined.Count);
        foreach (var id in S.OutcomeOrder)
        {
            id.AddTo(ref print);
            print.Add((ulong)S.Outcomes[id]);
        }
        print.Add(PendingTickets(S.LastCommitted, durable));
    }
}

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Computes the canonical state fingerprint (DESIGN §3). It covers registers, proposers and ages, with tickets relative to the durable mark
/// and deadlines by order only; tokens and the random generator are excluded. Owner IDs break ties between ballots, so a symmetry renaming
/// must preserve the order of members that own a ballot.
/// </summary>
internal sealed partial class CasPaxosCore
{
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.InactiveReason is null);
        AddGroup(ref print, durable);
        print.Add(S.Registers.Count);
        foreach (var (key, register) in S.Registers)
        {
            Add(ref print, key);
            print.Add(register.Acceptor.Promised.Number);
            print.Add(register.Acceptor.Accepted.Number);
            print.Add((ulong)register.Acceptor.Value.Checksum);
            print.Add(Pending(register.Ticket, durable));
        }
        print.Add(S.Ages.Age);
        print.Add(S.Ages.Floor);
        foreach (var (id, age) in S.Ages.Min)
        {
            print.Add((ulong)id.Value);
            print.Add(age);
        }
        foreach (var (key, proposer) in S.Proposers)
            AddProposer(ref print, key, proposer, durable);
        AddCollection(ref print, durable);
        foreach (var due in S.Timers)
        {
            print.Add((ulong)due.What); // in deadline order
            Add(ref print, due.Key);
        }
    }

    private void AddGroup(ref Fingerprint print, Ticket durable)
    {
        print.Add(S.Epoch.Number);
        print.Add(S.Epoch.Configuration.Encode());
        print.Add(Pending(S.EpochTicket, durable));
        print.Add(S.GroupCheckAt != Instant.Never);
        print.Add(S.RoundsSpent);
        print.Add(S.Listed?.Length ?? -1);
        foreach (var (id, directory) in S.Linked)
        {
            print.Add((ulong)id.Value);
            print.Add(directory);
        }
        print.Add(S.Change is not null);
        if (S.Change is not { } c)
            return;
        print.Add(c.Next.Encode());
        print.Add(c.Proposal != 0);
        print.Add(c.Decides);
        print.Add(c.Reads);
        print.Add(c.ReadFailed);
        Add(ref print, c.After);
        print.Add(Pending(c.OwnTicket, durable));
        foreach (string key in c.Reading)
            Add(ref print, key);
        print.Add(c.ToRead.Count);
        foreach (var (id, page) in c.Pages)
        {
            print.Add((ulong)id.Value);
            foreach (var (_, accepted) in page.Held)
                print.Add(accepted.Number);
        }
    }

    private static void AddProposer(ref Fingerprint print, string key, Proposer proposer, Ticket durable)
    {
        Add(ref print, key);
        print.Add(proposer.Queue.Count);
        foreach (var wanted in proposer.Queue)
            Add(ref print, wanted);
        print.Add(proposer.RoundSeen);
        print.Add(proposer.Next?.Ballot.Number ?? 0);
        if (proposer.Next is { } next)
        {
            print.Add((ulong)next.State.Checksum);
            print.Add(Pending(next.Ticket, durable));
        }
        print.Add(proposer.Reads.Count);
        print.Add(proposer.Round is not null);
        if (proposer.Round is { } round)
        {
            print.Add(round.Reads.Count);
            print.Add(round.OwnMissing);
            round.Reports.AddTo(ref print);
        }
        print.Add(proposer.Attempt is not null);
        if (proposer.Attempt is not { } a)
            return;
        Add(ref print, a.Wanted);
        print.Add((ulong)a.Phase);
        print.Add(a.Ballot.Number);
        print.Add(a.FirstVersion);
        print.Add((ulong)a.State.Checksum);
        print.Add(Pending(a.OwnTicket, durable));
        a.Promises.AddTo(ref print);
        a.Votes.AddTo(ref print);
        a.Conflicts.AddTo(ref print);
    }

    private void AddCollection(ref Fingerprint print, Ticket durable)
    {
        foreach (string key in S.Ready)
            Add(ref print, key);
        print.Add(S.Collecting is not null);
        if (S.Collecting is not { } c)
            return;
        Add(ref print, c.Key);
        print.Add((ulong)c.Step);
        print.Add(c.Confirmed.Number);
        print.Add(Pending(c.OwnTicket, durable));
        c.Answered.AddTo(ref print);
        foreach (var (id, age) in c.Ages)
        {
            print.Add((ulong)id.Value);
            print.Add(age);
        }
    }

    private static void Add(ref Fingerprint print, Wanted wanted)
    {
        print.Add(wanted.Proposals.Length);
        print.Add((ulong)wanted.Change.Kind);
        print.Add((ulong)(wanted.Change.Value.Chunk is null ? 0 : wanted.Change.Value.Checksum));
        print.Add(wanted.Change.Version);
        print.Add(wanted.Change.Client);
        print.Add(wanted.Change.Sequence);
    }

    private static void Add(ref Fingerprint print, string key)
    {
        print.Add(key.Length);
        foreach (char c in key)
            print.Add((ulong)c);
    }

    private static long Pending(Ticket ticket, Ticket durable) => ticket > durable ? ticket.Value - durable.Value : 0;
}

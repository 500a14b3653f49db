using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Rescans registers before an epoch change (rule 13; CAS §2.3; paxos.md, bug 16). Only majorities of adjacent epochs must intersect, so
/// every chosen state must first be stored on a majority of the current voters. A majority that has persisted this epoch lists its
/// registers and last votes, which covers everything that earlier epochs chose. Each register without a common ballot is then read, which
/// repairs it (rule 9). A joining member also reads the registers that it lacks.
/// </summary>
internal sealed partial class CasPaxosCore
{
    // ---- The driver

    private void RequestPage(GroupChange change)
    {
        change.Token = ++S.LastToken;
        change.Pages.Clear();
        change.Reads = false;
        change.Deadline = S.LastNow + _options.RoundTimeoutMicros;
        SendToOthers(new RescanRequest(S.Epoch.Number, change.Token, change.After));
        if (!S.Votes)
            return;
        change.OwnTicket = _out.LastTicket;
        if (change.OwnTicket <= S.Durable)
            OwnPage(change);
    }

    private void OwnPage(GroupChange change)
    {
        change.OwnTicket = Ticket.None;
        TakePage(change, S.Self, PageAfter(change.After, change.Token));
    }

    private void OnRescanReply(ReplicaId from, RescanReply m)
    {
        if (S.Change is { Reads: false, Decides: false } change && change.Token == m.Token)
            TakePage(change, from, m);
    }

    private void TakePage(GroupChange change, ReplicaId from, RescanReply page)
    {
        change.Pages[from] = page;
        if (change.Pages.Count < Quorum)
            return;
        change.Reads = true;
        change.OwnTicket = Ticket.None;
        change.Until = null;
        foreach (var p in change.Pages.Values)
            if (p.More && (change.Until is null || string.CompareOrdinal(p.Held[^1].Key, change.Until) < 0))
                change.Until = p.Held[^1].Key;
        Compare(change);
        change.Deadline = Instant.Never; // reads have their own deadlines
        change.GiveUpAt = S.LastNow + _options.RequestTimeoutMicros;
        ContinueReads(change);
    }

    /// <summary>Compares the pages up to the last key that all of them cover, and queues the registers that must be read.</summary>
    private void Compare(GroupChange change)
    {
        var named = new SortedDictionary<string, (Ballot Highest, int Count)>(StringComparer.Ordinal);
        foreach (var page in change.Pages.Values)
        foreach (var (key, accepted) in page.Held)
        {
            if (change.Until is not null && string.CompareOrdinal(key, change.Until) > 0)
                break;
            var (highest, count) = named.GetValueOrDefault(key);
            named[key] = accepted > highest ? (accepted, 1) : (highest, accepted == highest ? count + 1 : count);
        }
        foreach (var (key, (highest, count)) in named)
            if (count < Quorum || (!S.Votes && RegisterOf(key).Acceptor.Accepted != highest))
                change.ToRead.Enqueue(key);
        change.Scanned += named.Count;
    }

    private void ContinueReads(GroupChange change)
    {
        while (change.Reading.Count < Limits.RegisterRescanReads && change.ToRead.TryDequeue(out string? key))
        {
            change.Reading.Add(key);
            EnqueueRead(key, 0);
        }
        if (change.Reading.Count > 0)
            return;
        if (change.ReadFailed)
            EndChange(AnswerKind.Busy, "no majority answered in time");
        else if (change.Until is { } until)
        {
            change.After = until;
            RequestPage(change);
        }
        else
            Decide(change);
    }

    /// <summary>Completes one read of the rescan. <paramref name="done"/> is false if no majority replied.</summary>
    private void RescanRead(string key, bool done)
    {
        if (S.Change is not { Reads: true } change || !change.Reading.Remove(key))
            return;
        change.ReadFailed |= !done;
        ContinueReads(change);
    }

    private void PageDue(GroupChange change)
    {
        if (change.GiveUpAt <= S.LastNow)
            EndChange(AnswerKind.Busy, "no majority answered in time");
        else
            RequestPage(change);
    }

    // ---- The acceptor

    private void OnRescanRequest(ReplicaId from, RescanRequest m)
    {
        CollectFailed(); // a membership change takes priority
        S.RescannedUntil = S.LastNow + 2 * _options.RoundTimeoutMicros;
        var after = _out.LastTicket;
        Mutants.Swap(Mutant.RegisterRescanUngated, ref after, Ticket.None);
        _out.Send(from, PageAfter(m.After, m.Token), after);
    }

    /// <summary>
    /// Returns a page of the local registers after a key. The key list is reused for later pages, because registers created in this epoch
    /// need no rescan.
    /// </summary>
    private RescanReply PageAfter(string after, long token)
    {
        if (S.Listed is null || after.Length == 0)
            S.Listed = [.. S.Registers.Keys];
        int at = Array.BinarySearch(S.Listed, after, StringComparer.Ordinal);
        at = at < 0 ? ~at : at + 1;
        var held = new List<(string, Ballot)>();
        for (int bytes = 0; at < S.Listed.Length && held.Count < _options.RescanKeys && bytes < Limits.RegisterRescanBytes; at++)
        {
            if (!S.Registers.TryGetValue(S.Listed[at], out var register) || register.Acceptor.Accepted.IsNone)
                continue;
            held.Add((S.Listed[at], register.Acceptor.Accepted));
            bytes += S.Listed[at].Length;
        }
        return new RescanReply(token, [.. held], at < S.Listed.Length && held.Count > 0);
    }
}

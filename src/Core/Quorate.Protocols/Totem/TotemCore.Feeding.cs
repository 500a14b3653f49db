namespace Quorate.Protocols.Totem;

/// <summary>
/// Serves fetch requests and admits members to a running ring (totem.md §17 H5). Non-voters and members that are far behind catch up
/// outside the ring.
/// </summary>
internal sealed partial class TotemCore
{
    /// <summary>A member that lacks no more than this may always join the ring.</summary>
    private const long NearBytes = 128 * 1024;

    private void OnKnock(in RingEvent e)
    {
        if (Ring.State.Peer(e.Peer) is not { } peer)
            return;
        bool votes = Ring.MayVote(peer);
        bool far = IsOpen && peer.Greeting is { } greeting && IsFarBehind(greeting.Claim);
        // Until then, this member may not know the voters.
        bool settled = S.Epoch != 0 || Ring.State.CountedNow - Ring.State.InstalledAt > _options.ConsensusMicros;
        if (e.Better && votes && !far && settled)
            Ring.Admit(e.Peer);
        else if (e.Asks)
            Ring.Answer(e.Peer, feeds: IsOpen && (far || !votes) && IsNamed(peer.Id, peer.Directory));
    }

    /// <summary>
    /// Determines whether a member should catch up outside the ring. Over a slow link, fetching even a moderate backlog would delay the
    /// token, and each new ring would abandon the fetch. Such a member must first reach where this log ended a moment ago (links.md §6).
    /// </summary>
    private bool IsFarBehind(LogClaim claim)
    {
        long age = Ring.State.CountedNow - S.SampledAt;
        if (age >= _options.ProbeMicros)
        {
            S.RecentLast = age < 3 * _options.ProbeMicros ? S.SampledLast : S.Commit;
            (S.SampledAt, S.SampledLast) = (Ring.State.CountedNow, S.Commit);
        }
        long missing = MissingBytes(claim);
        return missing > _options.FarBehindBytes || (missing > NearBytes && claim.Last < S.RecentLast);
    }

    /// <summary>Returns the payload bytes missing from a log that ends at the given claim.</summary>
    private long MissingBytes(LogClaim claim) =>
        claim.Last < S.Log.BeginIndex ? long.MaxValue : S.Log.BytesOf(Math.Min(claim.Last, S.Log.Last) + 1, S.Log.Last);

    /// <summary>Returns whether any configuration in the log names a member, so that a removed member can learn of its removal.</summary>
    private bool IsNamed(ReplicaId id, ulong directory)
    {
        foreach (var c in S.Configurations)
            if (c.Configuration.Names(id, directory))
                return true;
        return false;
    }

    private void OnFetch(Sender from, Fetch m)
    {
        if (!IsNamed(from.Id, from.Directory))
            return;
        var last = S.Fetchers.Find(f => f.Id == from.Id && f.Request.Run == m.Run);
        if (last?.Request.Number >= m.Number)
            return;
        long now = Ring.State.CountedNow;
        long bytes = last is null
            ? _options.SupplyBytes
            : FetchReplies.Limit(S.Log, _options.SupplyBytes, last.Request.Prev + 1, m.Prev + 1, now - last.AskedAt);
        ForgetFetcher(from.Id);
        S.Fetchers.Add(new Fetcher(from.Id, m) { AskedAt = now, ReplyBytes = bytes });
    }

    private void ForgetFetcher(ReplicaId id) => S.Fetchers.RemoveAll(f => f.Id == id);

    /// <summary>Schedules a retry of an undelivered reply. The retry is delayed because the cause may persist.</summary>
    private void FeedLater(ReplicaId to)
    {
        int at = S.Fetchers.FindIndex(f => f.Id == to);
        if (at < 0)
            return;
        S.Fetchers[at] = S.Fetchers[at] with { Undelivered = true };
        S.FeedDeadline = Math.Min(S.FeedDeadline, Ring.State.CountedNow + _options.ProbeMicros);
    }

    private void FeedAgain()
    {
        S.FeedDeadline = Instant.Never;
        for (int i = 0; i < S.Fetchers.Count; i++)
            if (S.Fetchers[i].Undelivered)
                S.Fetchers[i] = S.Fetchers[i] with { Answered = false, Snapshot = 0, Undelivered = false };
    }

    private void Feed()
    {
        for (int i = 0; i < S.Fetchers.Count; i++)
            if (!S.Fetchers[i].Answered)
                S.Fetchers[i] = Answer(S.Fetchers[i]);
    }

    private bool NeedsSnapshot(Fetch m) => m.SnapshotFrom > 0 || m.Prev < S.Log.BeginIndex;

    private Fetcher Answer(Fetcher fetcher)
    {
        var m = fetcher.Request;
        bool onRing = m.Ring == Ring.State.Settled.Id && IsOnEpoch && S.Installed;
        long to = Math.Min(S.IntactTo, onRing ? S.Log.Last : S.Commit);
        if (to == 0)
            return fetcher;
        if (NeedsSnapshot(m))
            return AnswerWithSnapshot(fetcher);
        if (!S.Log.Matches(m.Prev, m.PrevTerm))
        {
            // The hint is always below the requested index. If it falls before the start of this log, the next request gets a snapshot.
            long hint = Math.Min(S.Log.LastAtMost(Math.Min(m.Prev, S.Log.Last), m.PrevTerm), m.Prev - 1);
            if (!S.Log.TryTermOf(hint, out ulong hintTerm))
                hintTerm = m.PrevTerm;
            _out.Send(
                fetcher.Id,
                new Supply
                {
                    Run = m.Run,
                    Number = m.Number,
                    Matches = false,
                    Prev = hint,
                    PrevTerm = hintTerm,
                    Last = hint,
                    Decided = 0,
                }
            );
            return fetcher with { Answered = true };
        }
        if (to <= m.Prev)
            return fetcher; // reply later, when there are new entries
        long last = Math.Min(to, Math.Min(S.Log.LastWithin(m.Prev + 1, fetcher.ReplyBytes), m.Prev + _options.SupplyEntries));
        Rules.Reached(Rule.FedBesideTheRing, !onRing);
        _out.Send(
            fetcher.Id,
            new Supply
            {
                Run = m.Run,
                Number = m.Number,
                Matches = true,
                Prev = m.Prev,
                PrevTerm = m.PrevTerm,
                Last = last,
                Decided = S.Commit,
            }
        );
        return fetcher with { Answered = true };
    }

    private Fetcher AnswerWithSnapshot(Fetcher fetcher)
    {
        var m = fetcher.Request;
        if (S.Snapshot.Index <= m.Prev || S.Snapshot.Index < m.SnapshotFrom)
            return fetcher; // WantsSnapshot asks the host for a newer one
        Rules.Reached(Rule.SnapshotSupplied);
        _out.Send(
            fetcher.Id,
            new Supply
            {
                Run = m.Run,
                Number = m.Number,
                Matches = false,
                Prev = 0,
                PrevTerm = 0,
                Last = 0,
                Decided = 0,
                SnapshotComes = true,
            }
        );
        _out.Send(fetcher.Id, new SupplySnapshot(S.ConfigurationAsOf(S.Snapshot.Index), new BodyHandle(S.Snapshot, 0, 0)));
        _out.Log("snapshot to, at", fetcher.Id.Value, S.Snapshot.Index);
        return fetcher with { Answered = true, Snapshot = S.Snapshot.Index };
    }

    /// <summary>Returns whether a peer needs a newer snapshot, so that the host creates one early (storage.md §4.5).</summary>
    private bool WantsSnapshot()
    {
        foreach (var f in S.Fetchers)
            if (
                !f.Answered
                && NeedsSnapshot(f.Request)
                && (S.Snapshot.Index <= f.Request.Prev || S.Snapshot.Index < f.Request.SnapshotFrom)
            )
                return S.Commit > S.Snapshot.Index;
        return false;
    }
}

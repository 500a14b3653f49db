using Quorate.Protocols.Leading;
using Quorate.Protocols.Zab;

namespace Quorate.Simulation.Explore;

/// <summary>The state of a ZAB core that affects future behavior (DESIGN §3, Copies and prints).</summary>
internal sealed partial class ExploredZab
{
    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var s = StateOf(node);
        print.Add((ulong)s.Self.Value);
        print.Add(s.Accepted);
        print.Add((ulong)s.PromisedTo.Value);
        print.Add(
            (ulong)s.Phase
                | (ulong)s.Role << 8
                | (ulong)s.Leader.Value << 16
                | (ulong)s.SuspectedLeader.Value << 24
                | (s.Opened ? 1UL << 32 : 0)
                | (s.EpochChosen ? 1UL << 33 : 0)
        );
        Add(ref print, s.LeaderEnd);
        print.Add(s.HighestAccepted);
        print.Add(s.Activated);
        print.Add(s.Commit);
        print.Add(s.Snapshot.Index);
        if (Changes)
            foreach (var c in s.Configurations)
                print.Add(c.Index);
        AddTickets(ref print, node, s);
        // A timeout may fire at any step, so the longer wait of a learner that is behind allows no other behavior than the usual one.
        AddDeadlines(
            ref print,
            Judged(node, ViewOf(node)),
            s.SilenceDeadline == Instant.Never ? Instant.Never : s.LeaderContactAt + _options.SilenceMicros,
            s.InitDeadline,
            s.HeartbeatDeadline,
            s.QuorumDeadline,
            s.TransferDeadline,
            s.SuspectedLeader.IsNone ? Instant.Never : s.SuspectedUntil
        );
        foreach (var e in s.EarlyCEpochs)
        {
            print.Add((ulong)e.Id.Value | (e.Message.Stands ? 256UL : 0) | (s.CountedNow - e.At < _options.SilenceMicros ? 512UL : 0));
            print.Add(e.Message.Run);
            print.Add(e.Message.Accepted);
            Add(ref print, e.Message.End);
        }
        print.Add(s.Attempt);
        print.Add(s.Position);
        print.Add(s.EchoedRound);
        print.Add(s.AckedMatch);
        print.Add(s.Reads.LastToken);
        AddForwardedReads(ref print, s);
        print.Add(s.Round);
        if (s.Learners.Length > 0 || s.Role == Role.Leader)
            AddLeader(ref print, s);
    }

    private static void Add(ref Fingerprint print, in LogEnd end)
    {
        print.Add(end.Epoch);
        print.Add(end.Index);
    }

    private static void AddTickets(ref Fingerprint print, ExploredNode node, ZabState s)
    {
        s.Spans.AddTo(ref print, node.Durable);
        print.Add(Math.Max(0, s.PromiseTicket.Value - node.Durable.Value));
        print.Add(Math.Max(0, s.ActivatedTicket.Value - node.Durable.Value));
        print.Add(Math.Max(0, s.AckedGate.Value - node.Durable.Value));
    }

    private void AddLeader(ref Fingerprint print, ZabState s)
    {
        print.Add(s.EpochStart);
        print.Add(s.Reads.Confirmed);
        print.Add(s.ChangeIndex);
        print.Add((ulong)s.Successor.Value);
        foreach (var r in s.Reads.Pending)
        {
            print.Add(r.Proposal);
            print.Add((ulong)r.From.Value);
            print.Add(r.Run);
            print.Add(r.Token);
            print.Add(r.Index);
            print.Add(r.Round);
        }
        foreach (var p in s.Learners)
        {
            print.Add(
                (ulong)p.Id.Value
                    | (ulong)p.State << 8
                    | (p.SentCEpoch ? 1UL << 16 : 0)
                    | (p.GotNewEpoch ? 1UL << 17 : 0)
                    | (p.Promised ? 1UL << 18 : 0)
                    | (p.CanLead ? 1UL << 19 : 0)
                    | (p.IsVoter ? 1UL << 20 : 0)
                    | (p.Leaving ? 1UL << 21 : 0)
                    | (p.Opened ? 1UL << 22 : 0)
                    | (p.StopAndWait ? 1UL << 23 : 0)
                    | (p.Delayed ? 1UL << 24 : 0)
            );
            print.Add(p.Run);
            print.Add(p.Attempt);
            print.Add(p.Begin);
            print.Add(p.Match);
            print.Add(p.Next);
            foreach (var f in p.Flights)
                print.Add(f.Last);
            print.Add(p.State == LearnerState.Snapshot ? p.SnapshotIndex : 0);
            print.Add(p.Activated);
            print.Add(Math.Min(s.CountedNow - p.Contact, _options.SilenceMicros));
            print.Add(p.AckedRound);
            print.Add(p.RoundSent);
            print.Add(p.CommitSent);
        }
    }
}

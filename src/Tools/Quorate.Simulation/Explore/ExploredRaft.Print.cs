using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;

namespace Quorate.Simulation.Explore;

/// <summary>The state of a Raft core that affects future behavior, under a renaming of members (DESIGN §3, Copies and prints).</summary>
internal sealed partial class ExploredRaft
{
    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var s = StateOf(node);
        print.Add(s.Term);
        AddName(ref print, names, s.VotedFor);
        print.Add((ulong)s.Role);
        AddName(ref print, names, s.Leader);
        print.Add(s.Commit);
        print.Add(s.Snapshot.Index);
        if (Changes)
            foreach (var c in s.Configurations)
                print.Add(c.Index);
        long judged = Judged(node, ViewOf(node));
        print.Add(Math.Min(judged - s.LeaderContactAt, _options.ElectionTimeoutMicros));
        AddDeadlines(ref print, judged, s.ElectionDeadline, s.HeartbeatDeadline, s.QuorumDeadline, s.TransferDeadline);
        ulong ballots = 0;
        foreach (var b in s.Ballots)
            ballots += Mix(names[b.Id.Value], b.Granted ? 1UL : 2UL);
        print.Add(ballots);
        s.Spans.AddTo(ref print, node.Durable);
        print.Add(Math.Max(0, s.PromiseTicket.Value - node.Durable.Value));
        print.Add(s.EchoedRound);
        print.Add(s.AckedMatch);
        print.Add(Math.Max(0, s.AckedGate.Value - node.Durable.Value));
        print.Add(s.CampaignsByTransfer);
        print.Add((ulong)(s.LeaderSuspected ? 1 + s.HintedTries : 0));
        print.Add(s.Round);
        print.Add(s.Reads.LastToken);
        AddForwardedReads(ref print, s);
        if (s.Role == Role.Leader)
            AddLeader(ref print, names, s);
    }

    private void AddLeader(ref Fingerprint print, ReadOnlySpan<byte> names, RaftState s)
    {
        print.Add(s.TermStart);
        print.Add(s.Reads.Confirmed);
        print.Add(s.ChangeIndex);
        AddName(ref print, names, s.TransferTarget);
        print.Add(s.TransferSent);
        foreach (var r in s.Reads.Pending)
        {
            print.Add(r.Proposal);
            AddName(ref print, names, r.From);
            print.Add(r.Run);
            print.Add(r.Token);
            print.Add(r.Index);
            print.Add(r.Round);
        }
        ulong peers = 0;
        foreach (var p in s.Peers)
        {
            var one = new Fingerprint();
            one.Add((ulong)names[p.Id.Value]);
            one.Add(
                (ulong)p.State | (p.Paused ? 16UL : 0) | (p.Delayed ? 32UL : 0) | (p.NeedsSnapshot ? 64UL : 0) | (p.Leaving ? 128UL : 0)
            );
            one.Add(p.Match);
            one.Add(p.Next);
            foreach (var f in p.Flights)
                one.Add(f.Last);
            one.Add(p.State == ProgressState.Snapshot ? p.SnapshotIndex : 0);
            one.Add(p.RefusedSnapshot);
            one.Add(Math.Min(s.CountedNow - p.Contact, _options.ElectionTimeoutMicros));
            one.Add(p.AckedRound);
            one.Add(p.RoundSent);
            one.Add(p.CommitSent);
            one.Add(p.Run);
            peers += one.Value;
        }
        print.Add(peers);
    }

    private static void AddName(ref Fingerprint print, ReadOnlySpan<byte> names, ReplicaId id) =>
        print.Add((ulong)names[id.Value] + (id.IsNone ? 0UL : 256));

    private static ulong Mix(ulong a, ulong b)
    {
        var print = new Fingerprint();
        print.Add(a);
        print.Add(b);
        return print.Value;
    }
}

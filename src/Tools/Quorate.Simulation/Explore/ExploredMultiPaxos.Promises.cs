using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>The global invariants of Multi-Paxos, the witness through which they read members, and a core's fingerprint.</summary>
internal sealed partial class ExploredMultiPaxos : IMultiPaxosWitness
{
    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class VoteHistory(MultiPaxosGlobalInvariants all) : History
    {
        public MultiPaxosGlobalInvariants All { get; } = all;
        public override long Known => All.DeliveredLast;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print);
    }

    public override History Begin() => new VoteHistory(new MultiPaxosGlobalInvariants(this));

    /// <summary>Records each durable entry as a vote.</summary>
    public override void Survived(ExploredWrite write, List<Event> events)
    {
        long last = write.Kind == PersistKind.Stamp ? write.Last : write.First + write.Entries.Length - 1;
        if (write.Kind is not (PersistKind.Append or PersistKind.Put or PersistKind.Stamp))
            return;
        for (long slot = write.First; slot <= last; slot++)
            events.Add(new Event(EventKind.Recorded, slot, write.Term));
    }

    // paxos.md §4.6.1
    public override void See(ExploredNode node, in OutboxAction action, List<Event> events) => CheckRead(node, action, "ReadFresh");

    /// <summary>Records a campaign once its ballot is durably promised. From then on, the ballot's quorums are known.</summary>
    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        if (!IsCampaigning(node))
            return;
        if (
            before is null
            || !IsCampaigning(before)
            || StateOf(before).Promised != StateOf(node).Promised
            || StateOf(before).Role != StateOf(node).Role
        )
            events.Add(new Event(EventKind.Leads));
    }

    private static bool IsCampaigning(ExploredNode node) =>
        StateOf(node) is { Role: Role.Candidate or Role.Leader } s && node.DiskPromise.Term >= s.Promised.Term;

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        Everybody = members;
        var node = step.After;
        var all = ((VoteHistory)history).All;
        bool changes = step.Remembers || step.Visible;
        if (changes)
            all = all.Copy();
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            switch (e.Kind)
            {
                case EventKind.Started:
                    all.Started(node.Id, e.Index);
                    break;
                case EventKind.Appended:
                    all.Written(node.Id, e.Index, e.Term, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Recorded:
                    all.Voted(node.Id, node.Id.Value, e.Index, e.Term);
                    break;
                case EventKind.Leads:
                    all.OnCampaign(StateOf(node));
                    break;
                case EventKind.Delivered:
                    all.Delivered(node.Id, e.Index, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Installed:
                    all.Installed(node.Id, new SnapshotIdentity(e.Index, e.Term, 0));
                    break;
                case EventKind.Left:
                    all.OnSend(node.Id, node.Id.Value, step.Left[left++].Message);
                    break;
            }
        }
        return changes ? new VoteHistory(all) : history;
    }

    /// <summary>Adds the core's fingerprint, and the rounds, tokens and positions that messages in flight refer to.</summary>
    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var s = StateOf(node);
        node.Core.AddTo(ref print, ExploredStep.Time(node), node.Durable);
        long judged = Judged(node, ViewOf(node));
        print.Add(Math.Min(judged - s.LeaderContactAt, _options.ElectionTimeoutMicros));
        AddDeadlines(ref print, judged, s.ElectionDeadline, s.HeartbeatDeadline, s.QuorumDeadline, s.TransferDeadline);
        print.Add(s.EchoedRound);
        print.Add(s.AckedUpTo);
        print.Add(Math.Max(0, s.AckedGate.Value - node.Durable.Value));
        print.Add((ulong)(s.LeaderSuspected ? 1 + s.HintedTries : 0));
        print.Add(s.Round);
        print.Add(s.Reads.LastToken);
        print.Add(s.Fetching.Token);
        AddForwardedReads(ref print, s);
        foreach (var r in s.Reads.Pending)
        {
            print.Add(r.Proposal);
            print.Add(r.Token);
        }
        foreach (var p in s.Peers)
            AddPeer(ref print, s, p);
    }

    private void AddPeer(ref Fingerprint print, MultiPaxosState s, PeerProgress p)
    {
        print.Add(p.AskedRound);
        print.Add(p.LastAsked);
        print.Add(p.LogReport?.Last ?? -1);
        print.Add(p.Known.Index);
        foreach (var run in p.Restamped)
            print.Add(run.Last);
        print.Add(p.SnapshotIndex);
        print.Add(p.NeedsSnapshot);
        print.Add(p.RefusedSnapshot);
        print.Add(Math.Min(s.CountedNow - p.Contact, _options.ElectionTimeoutMicros));
        print.Add(p.RoundSent);
        print.Add(p.CommitSent);
        print.Add(p.Run);
    }
}

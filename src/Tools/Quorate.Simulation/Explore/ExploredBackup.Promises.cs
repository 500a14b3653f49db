using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>Global invariants, and the canonical state that determines a core's future behavior.</summary>
internal sealed partial class ExploredBackup
{
    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class BackupHistory(PrimaryBackupGlobalInvariants all) : History
    {
        public PrimaryBackupGlobalInvariants All { get; } = all;
        public override long Known => All.DecidedLast;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print);
    }

    public override History Begin() => new BackupHistory(new PrimaryBackupGlobalInvariants(this, _founded));

    public override void Survived(ExploredWrite write, List<Event> events)
    {
        if (write.Kind == PersistKind.Record)
            events.Add(new Event(EventKind.Recorded, Entry: write.Entries[0].Entry));
    }

    public override void See(ExploredNode node, in OutboxAction action, List<Event> events) => CheckRead(node, action, "ReadsAreFresh");

    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        if (StateOf(node) is not { TermIsOpen: true } s)
            return;
        bool had = before is not null && StateOf(before) is { TermIsOpen: true } was && was.Term == s.Term;
        if (!had)
            events.Add(new Event(EventKind.Leads));
    }

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        _everybody = members;
        if (!step.Remembers && !step.Visible && step.Left.Length == 0)
            return history;
        var (all, node) = (((BackupHistory)history).All, step.After);
        if (step.Remembers)
            all = all.Copy(this);
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            switch (e.Kind)
            {
                case EventKind.Started:
                    all.Started(node.Id, e.Index);
                    break;
                case EventKind.Appended:
                    all.Appended(e.Index, e.Term, e.Other, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Delivered:
                    all.Delivered(node.Id, e.Index, e.Term, e.Entry.Kind, e.Entry.Payload.Checksum);
                    break;
                case EventKind.Installed:
                    all.Installed(node.Id, new SnapshotIdentity(e.Index, e.Term, 0));
                    break;
                case EventKind.Recorded:
                    all.Ruled(View.Decode(e.Entry.Payload.Span)!);
                    break;
                case EventKind.Leads:
                    all.Opened(StateOf(node)!);
                    break;
                case EventKind.Left:
                    all.OnSend(step.Left[left].From, step.Left[left].From.Value, step.Left[left].Message);
                    left++;
                    break;
            }
        }
        return step.Remembers ? new BackupHistory(all) : history;
    }

    LogMap? IPrimaryBackupWitness.DurableLog(ReplicaId id, ulong directory) =>
        _everybody[id.Value - 1] is { } node ? node.Disk.Under(node.DiskSnap, false).Map : null;

    LogMap? IPrimaryBackupWitness.LogOfPrimary(ulong term)
    {
        foreach (var n in _everybody)
            if (n is not null && StateOf(n) is { IsPrimary: true } s && s.Term == term)
                return s.Log;
        return null;
    }

    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        node.Core.AddTo(ref print, new Instant(node.Now, 0), node.Durable);
        if (StateOf(node) is not { } s)
            return;
        print.Add(s.EchoedRound);
        print.Add(s.AckedMatch);
        print.Add(Math.Max(0, s.AckedGate.Value - node.Durable.Value));
        print.Add(s.Reads.LastToken);
        print.Add(s.Round);
        print.Add(s.IsPrimary ? Math.Max(0, s.HeartbeatDeadline - s.CountedNow) : 0);
        AddForwardedReads(ref print, s);
        foreach (var p in s.Peers)
        {
            print.Add(Math.Min(s.CountedNow - p.Contact, _options.SilenceMicros));
            print.Add(Math.Min(s.CountedNow - p.CaughtUpAt, _options.LagMicros));
            print.Add(p.RoundSent);
            print.Add(p.CommitSent);
            foreach (var f in p.Flights)
                print.Add(f.Last);
        }
    }
}

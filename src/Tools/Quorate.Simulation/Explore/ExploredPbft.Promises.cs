using Quorate.Protocols.Pbft;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>The global invariants for correct PBFT members, and the messages that the Byzantine member has seen.</summary>
internal sealed partial class ExploredPbft
{
    /// <summary>
    /// The history for the global invariants, the signers of each PREPARE as a bit mask, and the correct members' view changes.
    /// </summary>
    private sealed class PbftHistory(
        PbftGlobalInvariants all,
        SortedDictionary<(ulong View, Digest Digest), int> prepares,
        SortedDictionary<(ulong View, ReplicaId By), Signed<ViewChange>> changes
    ) : History
    {
        public PbftGlobalInvariants All { get; } = all;
        public SortedDictionary<(ulong View, Digest Digest), int> Prepares { get; } = prepares;
        public SortedDictionary<(ulong View, ReplicaId By), Signed<ViewChange>> Changes { get; } = changes;
        public override long Known => All.DecidedLast;

        public PbftHistory Copy() => new(All.Copy(), new(Prepares), new(Changes));

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names)
        {
            All.AddTo(ref print);
            foreach (var ((view, digest), signers) in Prepares)
            {
                print.Add(view);
                digest.AddTo(ref print);
                print.Add(signers);
            }
            foreach (var ((view, by), change) in Changes)
            {
                print.Add(view);
                print.Add((ulong)by.Value);
                AddChange(ref print, change.Statement);
            }
        }
    }

    private readonly Dictionary<uint, PbftFact[]> _facts = [];
    private ExploredNode _judged = null!;

    public override History Begin() => new PbftHistory(new PbftGlobalInvariants(this), [], []);

    public override void Survived(ExploredWrite write, List<Event> events)
    {
        if (write.Kind == PersistKind.Record)
            events.Add(new Event(EventKind.Claimed, Entry: write.Entries[0].Entry));
    }

    /// <summary>All checks concern only the acting member, so the order of two members' steps does not matter.</summary>
    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        if (!step.Remembers && step.Left.Length == 0)
            return history;
        if (step.Histories.TryGetValue(history, out var known))
            return known;
        _judged = step.After;
        var after = ((PbftHistory)history).Copy();
        var self = StateOf(step.After).Self;
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            switch (e.Kind)
            {
                case EventKind.Claimed when PbftRecord.Read(e.Entry.Payload) is PreparedRecord prepared:
                    after.All.HoldsPrepared(self, prepared.Certificate, _voters);
                    break;
                case EventKind.Appended:
                    after.All.Decided(self, Decision.Read(e.Entry.Payload.Span.ToArray())!);
                    break;
                case EventKind.Left:
                    Leaves(after, self, step.Left[left++].Message);
                    break;
            }
        }
        return Intern(history, step, after);
    }

    private static void Leaves(PbftHistory history, Signer self, ProtocolMessage message)
    {
        history.All.OnSend(self, message);
        if (message is Signed<Prepare> p && p.By == self)
        {
            var key = (p.Statement.View.Packed, p.Statement.Digest);
            history.Prepares[key] = history.Prepares.GetValueOrDefault(key) | 1 << self.Id.Value;
        }
        if (message is Signed<ViewChange> c && c.By == self)
            history.Changes.TryAdd((c.Statement.View.Packed, self.Id), c);
    }

    public Promise DurablePromise(Signer signer) => _judged.DiskPromise;

    public long DurableLast(Signer signer) => _judged.Disk.Last;

    /// <summary>If writes complete immediately, every fact is durable and records are not part of the state.</summary>
    public bool HasDurable(Signer signer, PbftFact fact)
    {
        if (IsAtOnce)
            return true;
        foreach (var record in _judged.DiskRecords)
        {
            if (!_facts.TryGetValue(record.Checksum, out var facts))
                _facts.Add(record.Checksum, facts = [.. PbftFact.Of(PbftRecord.Read(record)!)]);
            if (Array.IndexOf(facts, fact) >= 0)
                return true;
        }
        return false;
    }
}

using Quorate.Lessons.Runs;
using Quorate.Protocols.Pbft;
using Quorate.Simulation.Hosts;
using Sha = Quorate.Protocols.Pbft.Digest;

namespace Quorate.Lessons.Adapters;

/// <summary>Describes PBFT's messages and slots. It remembers each batch, because votes carry only digests.</summary>
internal sealed class PbftContents
{
    private readonly Dictionary<Sha, string> _values = [];
    private readonly Dictionary<(long Slot, uint Checksum), LogCell> _decisions = [];

    public static string ValueOf(Envelope envelope) => LogCells.TextOf(ClientOperation.Read(envelope.Body)!.Value.Operation.Span);

    /// <summary>Counts the matching votes that a member has for its next undecided slot.</summary>
    public static Field[] VotesOf(PbftState state) =>
        state.Find(state.Log.Last + 1) is { Order.Statement.Digest: var digest } slot
            ?
            [
                ("prepares", $"{slot.Prepares.Count(vote => vote?.Statement.Digest == digest)}/{state.Electorate.Quorum - 1}"),
                ("commits", $"{slot.Commits.Count(vote => vote?.Statement.Digest == digest)}/{state.Electorate.Quorum}"),
            ]
            : [];

    public string Remember(Batch batch) =>
        _values[batch.Digest] = batch.Envelopes.Length == 0 ? "@noop" : string.Join('+', batch.Envelopes.Select(ValueOf));

    public MessageContent Of(ProtocolMessage message) =>
        message switch
        {
            Assignment m => new("PRE-PREPARE", $"{m.Order.Statement.Slot}: {Remember(m.Batch)}", ("view", m.Order.Statement.View)),
            Signed<Prepare> { Statement: var s } => new("PREPARE", $"{s.Slot}: {ValueOf(s.Digest)}", ("view", s.View)),
            Signed<Commit> { Statement: var s } => new MessageContent(
                "COMMIT",
                $"{s.Slot}: {ValueOf(s.Digest)}",
                ("view", s.View)
            ).AsReply(),
            Signed<Checkpoint> m => new("CHECKPOINT", $"{m.Statement.State.Slot}"),
            Signed<ViewChange> { Statement: var s } => new(
                "VIEW-CHANGE",
                $"{s.View}",
                ("prepared", List(s.Prepared.Select(p => (p.Slot, p.Digest))))
            ),
            Signed<NewView> { Statement: var s } => new(
                "NEW-VIEW",
                $"{s.View}",
                ("slots", List(s.Orders.Select(o => (o.Statement.Slot, o.Statement.Digest))))
            ),
            Request m => new("REQUEST", string.Join('+', m.Envelopes.Select(ValueOf))),
            Status => new MessageContent("Heartbeat", "").With(Traffic.Hidden),
            StableCheckpoint m => new("CHECKPOINT", $"{m.State.Slot}"),
            GetDecisions m => new("Fetch", $"{m.First}–"),
            GetBody m => new("Fetch", $"{m.Slot}"),
            Decisions m => new("Values", $"{m.First}–{m.Last}"),
            Body m => new("Values", $"{m.Slot}: {Remember(m.Batch)}"),
            _ => new(message.GetType().Name, ""),
        };

    /// <summary>Describes the decided slots, and then those for which a running member has accepted a batch.</summary>
    public LogCell[] LogOf(PbftLogNode node)
    {
        var log = node.Up ? node.Memory : node.Disk;
        var cells = new List<LogCell>();
        for (long slot = Math.Max(log.Map.First, log.Map.Last - RunLimits.ShownCells + 1); slot <= log.Map.Last; slot++)
            cells.Add(DecisionAt(slot, log[slot].Payload));
        if (!node.Up)
            return [.. cells];
        foreach (var slot in node.Core.State.Slots.Where(s => s?.Number > log.Map.Last).OrderBy(static s => s!.Number))
            if (slot!.Order is { Statement: var order })
                cells.Add(new LogCell(slot.Number, $"{order.View}", (int)order.View.Number, ValueOf(order.Digest), CellState.Stored));
        return [.. cells.TakeLast(RunLimits.ShownCells)];
    }

    private LogCell DecisionAt(long slot, Payload entry)
    {
        if (!_decisions.TryGetValue((slot, entry.Checksum), out var cell))
            _decisions[(slot, entry.Checksum)] = cell = new(
                slot,
                "",
                0,
                Remember(Decision.Read(entry.Span.ToArray())!.Batch),
                CellState.Committed
            );
        return cell;
    }

    private string ValueOf(Sha digest) => digest.IsNull ? "@noop" : _values[digest];

    private string List(IEnumerable<(long Slot, Sha Digest)> slots) =>
        string.Join(", ", slots.Select(s => $"{s.Slot}: {ValueOf(s.Digest)}").DefaultIfEmpty(Field.None));
}

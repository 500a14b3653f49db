using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Formats a PBFT message for the trace.</summary>
internal static class PbftMessageFormatter
{
    public static string Of(ProtocolMessage message) =>
        message switch
        {
            Assignment m =>
                $"PrePrepare {m.Order.Statement.View}/{m.Order.Statement.Slot} {m.Order.Statement.Digest}, {m.Batch.Envelopes.Length} envelopes",
            Signed<Prepare> m => $"Prepare {m.Statement.View}/{m.Statement.Slot} {m.Statement.Digest} of {m.By}",
            Signed<Commit> m => $"Commit {m.Statement.View}/{m.Statement.Slot} {m.Statement.Digest} of {m.By}",
            Signed<Checkpoint> m => $"Checkpoint {m.Statement.State.Slot} {m.Statement.State.State} of {m.By}",
            Signed<ViewChange> m =>
                $"ViewChange {m.Statement.View} of {m.By}, stable {m.Statement.StableSlot}, prepared {string.Join(" ", m.Statement.Prepared.Select(p => $"{p.View}/{p.Slot}"))}",
            Signed<NewView> m =>
                $"NewView {m.Statement.View} from {string.Join(" ", m.Statement.Changes.Select(c => c.By))}, slots {string.Join(" ", m.Statement.Orders.Select(o => o.Statement.Slot))}",
            StableCheckpoint m => $"StableCheckpoint {m.State.Slot}, snapshot {m.State.SnapshotSlot}",
            Status m =>
                $"Status in {m.View}{(m.Active ? "" : ", pending")}{(m.Complains ? ", complains" : "")}, stable {m.Stable}, decided {m.Decided}",
            Request m => $"Request, {m.Envelopes.Length} envelopes",
            GetBody m => $"GetBody {m.Slot} {m.Digest}",
            Body m => $"Body {m.Slot} {m.Batch.Digest}",
            GetDecisions m => $"GetDecisions from {m.First}",
            Decisions m => $"Decisions {m.First} to {m.Last}",
            StateList m => $"StateList {m.Slot}, {m.Parts.Length} parts",
            GetStatePart m => $"GetStatePart {m.Slot}/{m.Part}",
            StatePart m => $"StatePart {m.Slot}/{m.Part}",
            _ => message.GetType().Name,
        };
}

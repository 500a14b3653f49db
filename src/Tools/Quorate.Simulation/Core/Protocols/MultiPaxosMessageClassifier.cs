using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Coverage;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Simulation.Core;

/// <summary>Classifies Multi-Paxos messages for the coverage report.</summary>
internal sealed class MultiPaxosMessageClassifier() : MessageClassifier(Enum.GetNames<Category>())
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Category
    {
        None,
        PrePrepare,
        PrePrepareGranted,
        PrePrepareRefused,
        Prepare,
        PrepareOfAHandOver,
        PrepareForMore,
        Promised,
        PromisedInPart,
        Rejected,
        Fetch,
        Values,
        ASnapshotComes,
        AcceptEntries,
        AcceptRestamped,
        AcceptKnown,
        Beat,
        BeatWithoutAQuorum,
        Accepted,
        Missed,
        Install,
        Installed,
        NotInstalled,
        HandOver,
        ReadIndex,
        ReadPosition,
        ReadRefused,
    }

    public static MultiPaxosMessageClassifier Instance { get; } = new();

    public override int Of(ProtocolMessage message) =>
        (int)(
            message switch
            {
                Accept { Count: > 0 } => Category.AcceptEntries,
                Accept { Restamped.Length: > 0 } => Category.AcceptRestamped,
                Accept { Known.Index: > 0 } => Category.AcceptKnown,
                Accept m => m.Connected ? Category.Beat : Category.BeatWithoutAQuorum,
                Accepted m => m.Missed > 0 ? Category.Missed : Category.Accepted,
                PrePrepare => Category.PrePrepare,
                PrePrepareReply m => m.Granted ? Category.PrePrepareGranted : Category.PrePrepareRefused,
                Prepare m => m.More ? Category.PrepareForMore
                : m.HandedOverBy.IsNone ? Category.Prepare
                : Category.PrepareOfAHandOver,
                Promised m => m.Complete ? Category.Promised : Category.PromisedInPart,
                Rejected => Category.Rejected,
                Fetch => Category.Fetch,
                Values m => m.Count > 0 ? Category.Values : Category.ASnapshotComes,
                Install => Category.Install,
                Installed m => m.UpTo > 0 && !m.TooOld ? Category.Installed : Category.NotInstalled,
                HandOver => Category.HandOver,
                ReadIndex => Category.ReadIndex,
                ReadIndexReply m => m.Granted ? Category.ReadPosition : Category.ReadRefused,
                _ => Category.None,
            }
        );

    public static string Format(ProtocolMessage message) =>
        message switch
        {
            PrePrepare m => $"PrePrepare {m.Ballot}",
            PrePrepareReply m =>
                $"PrePrepareReply {m.Ballot} {(m.Granted ? "granted" : "refused")}, promised {m.Promised}, chosen {m.Chosen.Index}",
            Prepare m =>
                $"Prepare {m.Ballot} from {m.From}{(m.More ? " on" : "")}{(m.HandedOverBy.IsNone ? "" : $", handed over by {m.HandedOverBy}")}",
            Promised m =>
                $"Promised {m.Ballot}, chosen {m.Chosen.Index}, last {m.Last}{(m.Runs.Length > 0 ? $", accepted {Format(m.Runs)}" : "")}",
            Rejected m => $"Rejected {m.Ballot}, promised {m.Promised}",
            Fetch m => $"Fetch {m.First} to {m.Last}",
            Values m => m.Count > 0 ? $"Values {m.First} to {m.Last}, chosen {m.Chosen}" : "Values: a snapshot comes",
            Accept m =>
                $"Accept {m.Ballot}, behind {m.Behind} to {m.Last}, chosen {m.Chosen}, round {m.Round}{(m.Known.Index > 0 ? $", known {m.Known.Index}" : "")}{(m.Restamped.Length > 0 ? $", held {Format(m.Restamped)}" : "")}{(m.Connected ? "" : ", without a quorum")}",
            Accepted m => $"Accepted {m.Ballot} up to {m.UpTo}{(m.Missed > 0 ? $", missed {m.Missed}" : "")}, round {m.Round}, run {m.Run}",
            Install m => $"Install at {m.Body.Snapshot.Index}, promised {m.Ballot}",
            Installed m => $"Installed up to {m.UpTo}{(m.TooOld ? ", too old" : "")}, run {m.Run}",
            HandOver m => $"HandOver {m.Ballot}",
            ReadIndex m => $"ReadIndex {m.Token}",
            ReadIndexReply m => $"ReadIndexReply {m.Token}: {(m.Granted ? $"at {m.Index}" : "refused")}",
            _ => message.GetType().Name,
        };

    private static string Format(AcceptedRun[] runs) =>
        string.Join(" ", runs.Select(r => $"{r.First}-{r.Last} in {Ballot.Of(r.Ballot)}{(r.Lost ? " lost" : "")}"));
}

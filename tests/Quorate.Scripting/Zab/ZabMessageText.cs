using Quorate.Protocols.Zab;

namespace Quorate.Scripting;

/// <summary>Formats ZAB's messages for transcripts.</summary>
internal static class ZabMessageText
{
    public static string Format(ProtocolMessage message) =>
        message switch
        {
            Notification m => "Notification " + Format(m.Word),
            VoteQuery => "VoteQuery",
            VoteReply m => "VoteReply " + Format(m.Word),
            ChallengeRequest m => $"ChallengeRequest {m.Tag}",
            Challenge m => $"Challenge {m.Tag}",
            ChallengedVote m => $"ChallengedVote {m.Tag} {Format(m.Word)}",
            VoteAck m => $"VoteAck {m.Tag} {Format(m.Word)}",
            Call m => $"Call, history to {Format(m.End)}",
            CEpoch m =>
                $"CEPOCH{(m.Turns ? "" : " without turning,")} accepted {m.Accepted}, history to {Format(m.End)}{(m.Committed.Index > 0 ? $", committed {Format(m.Committed)}" : "")}",
            NewEpoch m => $"NEWEPOCH {m.Epoch}{(m.Elected ? " elected" : "")}",
            AckEpoch m =>
                $"ACK-E {m.Epoch}{(m.Answer == EpochAnswer.Promised ? "" : $" uncounted ({m.Answer})")}, history to {Format(m.End)}, stream {m.Attempt}",
            Propose m => $"PROPOSE epoch {m.Epoch}, behind ({m.PrevIndex}, {m.PrevEpoch}) {m.Count}, commit {m.Commit}, stream {m.Attempt}",
            Ping m =>
                $"PING epoch {m.Epoch}, commit {m.Commit}, round {m.Round}{(m.Sent > 0 ? $", sent {m.Sent}" : "")}, stream {m.Attempt}",
            Ack m =>
                $"ACK {m.Match}, epoch {m.Epoch}, round {m.Round}{(m.Activated > 0 ? $", configuration {m.Activated} committed" : "")}",
            Snap m => $"SNAP epoch {m.Epoch}, ({m.Body.Snapshot.Index}, {m.Body.Snapshot.Term})",
            HandOver m => $"HandOver to {m.To}",
            SyncRequest => "SYNC",
            SyncReply m => m.Granted ? $"SYNC at {m.Index}" : "SYNC refused",
            LossQuestion m => $"LossQuestion epoch {m.Epoch}, {string.Join(" ", m.Entries.Select(e => $"({e.Index}, {e.Term})"))}",
            LossAnswer m =>
                $"LossAnswer to epoch {m.Asked}, {string.Join(" ", m.Entries.Zip(m.Had, (e, had) => $"({e.Index}, {e.Term}) {(had ? "had" : "never had")}"))}",
            _ => message.GetType().Name,
        };

    private static string Format(LogEnd end) => $"({end.Index}, {end.Epoch})";

    private static string Format(VoterState report) =>
        $"{(report.State == ElectionState.Looking ? $"looks, round {report.Round}, for" : report.State == ElectionState.Leading ? "leads," : "follows")} {(report.Vote.Leader.IsNone ? "nobody" : report.Vote.Leader)}{(report.Vote.Leader.IsNone ? "" : " " + Format(report.Vote.End))}{(report.Epoch > 0 ? $" in epoch {report.Epoch}" : "")}";
}

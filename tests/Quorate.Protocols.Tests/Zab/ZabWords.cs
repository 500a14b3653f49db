using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>Messages in the words of a transcript.</summary>
internal static class ZabWords
{
    public static string Tell(ProtocolMessage message) =>
        message switch
        {
            Notification m => "Notification " + Tell(m.Word),
            VoteQuery => "VoteQuery",
            VoteReply m => "VoteReply " + Tell(m.Word),
            ChallengeRequest m => $"ChallengeRequest {m.Tag}",
            Challenge m => $"Challenge {m.Tag}",
            ChallengedVote m => $"ChallengedVote {m.Tag} {Tell(m.Word)}",
            VoteAck m => $"VoteAck {m.Tag} {Tell(m.Word)}",
            Call m => $"Call, history to {Tell(m.End)}",
            CEpoch m =>
                $"CEPOCH{(m.Turns ? "" : " without turning,")} accepted {m.Accepted}, history to {Tell(m.End)}{(m.Committed.Index > 0 ? $", committed {Tell(m.Committed)}" : "")}",
            NewEpoch m => $"NEWEPOCH {m.Epoch}{(m.Elected ? " elected" : "")}",
            AckEpoch m =>
                $"ACK-E {m.Epoch}{(m.Answer == EpochAnswer.Promised ? "" : $" uncounted ({m.Answer})")}, history to {Tell(m.End)}, stream {m.Attempt}",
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

    private static string Tell(LogEnd end) => $"({end.Index}, {end.Epoch})";

    private static string Tell(VoterState word) =>
        $"{(word.State == ElectionState.Looking ? $"looks, round {word.Round}, for" : word.State == ElectionState.Leading ? "leads," : "follows")} {(word.Vote.Leader.IsNone ? "nobody" : word.Vote.Leader)}{(word.Vote.Leader.IsNone ? "" : " " + Tell(word.Vote.End))}{(word.Epoch > 0 ? $" in epoch {word.Epoch}" : "")}";
}

using Quorate.Protocols.Raft;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies Raft messages for the coverage report.</summary>
internal sealed class RaftMessageBook : MessageBook
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Sight
    {
        None, PreVote, PreVoteGranted, PreVoteRefused, RequestVote, RequestVoteOfATransfer, VoteGranted, VoteRefused, AppendEntries, Beat, AppendAccepted, AppendRefused, AppendOfAnOldTerm,
        InstallSnapshot, Installed, NotInstalled, TimeoutNow, ReadIndex, ReadPosition, ReadRefused, LossQuestion, LossAnswer,
    }

    private RaftMessageBook() : base(Enum.GetNames<Sight>())
    {
    }

    public static RaftMessageBook Instance { get; } = new();

    public override int Of(ProtocolMessage message) => (int)(message switch
    {
        Append a => a.Count > 0 ? Sight.AppendEntries : Sight.Beat,
        AppendReply r => r.Ok ? Sight.AppendAccepted : r.RejectedPrev == AppendReply.OnlyTheTerm ? Sight.AppendOfAnOldTerm : Sight.AppendRefused,
        PreVote => Sight.PreVote,
        PreVoteReply r => r.Granted ? Sight.PreVoteGranted : Sight.PreVoteRefused,
        RequestVote v => v.Transfer ? Sight.RequestVoteOfATransfer : Sight.RequestVote,
        VoteReply r => r.Granted ? Sight.VoteGranted : Sight.VoteRefused,
        InstallSnapshot => Sight.InstallSnapshot,
        InstallReply r => r.Match > 0 && !r.TooOld ? Sight.Installed : Sight.NotInstalled,
        TimeoutNow => Sight.TimeoutNow,
        ReadIndex => Sight.ReadIndex,
        ReadIndexReply r => r.Granted ? Sight.ReadPosition : Sight.ReadRefused,
        LossQuestion => Sight.LossQuestion,
        LossAnswer => Sight.LossAnswer,
        _ => Sight.None,
    });
}

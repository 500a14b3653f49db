using Quorate.Protocols.Leading;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies Raft messages for the coverage report.</summary>
internal sealed class RaftMessageClassifier() : MessageClassifier(Enum.GetNames<Category>())
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Category
    {
        None,
        PreVote,
        PreVoteGranted,
        PreVoteRefused,
        RequestVote,
        RequestVoteOfATransfer,
        VoteGranted,
        VoteRefused,
        AppendEntries,
        Beat,
        AppendAccepted,
        AppendRefused,
        AppendOfAnOldTerm,
        InstallSnapshot,
        Installed,
        NotInstalled,
        TimeoutNow,
        ReadIndex,
        ReadPosition,
        ReadRefused,
        LossQuestion,
        LossAnswer,
    }

    public static RaftMessageClassifier Instance { get; } = new();

    public override int Of(ProtocolMessage message) =>
        (int)(
            message switch
            {
                Append a => a.Count > 0 ? Category.AppendEntries : Category.Beat,
                AppendReply r => r.Ok ? Category.AppendAccepted
                : r.RejectedPrev == AppendReply.OnlyTheTerm ? Category.AppendOfAnOldTerm
                : Category.AppendRefused,
                PreVote => Category.PreVote,
                PreVoteReply r => r.Granted ? Category.PreVoteGranted : Category.PreVoteRefused,
                RequestVote v => v.Transfer ? Category.RequestVoteOfATransfer : Category.RequestVote,
                VoteReply r => r.Granted ? Category.VoteGranted : Category.VoteRefused,
                InstallSnapshot => Category.InstallSnapshot,
                InstallReply r => r.Match > 0 && !r.TooOld ? Category.Installed : Category.NotInstalled,
                TimeoutNow => Category.TimeoutNow,
                ReadIndex => Category.ReadIndex,
                ReadIndexReply r => r.Granted ? Category.ReadPosition : Category.ReadRefused,
                LossQuestion => Category.LossQuestion,
                LossAnswer => Category.LossAnswer,
                _ => Category.None,
            }
        );
}

using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies primary-backup messages for the coverage report.</summary>
internal sealed class PrimaryBackupMessageBook : MessageBook
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Sight
    {
        None, ViewNews, AppendEntries, Beacon, AppendHeld, AppendDiffers, StateWanted, OtherTerm, NotStored, InstallSnapshot, ReadIndex,
            ReadPosition, ReadRefused,
    }

    private PrimaryBackupMessageBook() : base(Enum.GetNames<Sight>())
    {
    }

    public static PrimaryBackupMessageBook Instance { get; } = new();

    public override int Of(ProtocolMessage message) => (int)(message switch
    {
        ViewNews => Sight.ViewNews,
        Append a => a.Count > 0 ? Sight.AppendEntries : Sight.Beacon,
        AppendReply r => r.Result switch
        {
            AppendResult.Holds => Sight.AppendHeld,
            AppendResult.Differs => Sight.AppendDiffers,
            AppendResult.NeedsState => Sight.StateWanted,
            AppendResult.OtherTerm => Sight.OtherTerm,
            _ => Sight.NotStored,
        },
        InstallSnapshot => Sight.InstallSnapshot,
        ReadIndex => Sight.ReadIndex,
        ReadIndexReply r => r.Granted ? Sight.ReadPosition : Sight.ReadRefused,
        _ => Sight.None,
    });

    internal static string Words(ProtocolMessage message) => message switch
    {
        Append a => $"Append t{a.Term} prev {a.PrevIndex}/{a.PrevTerm} last {a.Last} commit {a.Commit} round {a.Round}",
        AppendReply r =>
            $"AppendReply t{r.Term} run {r.Run} {r.Result} match {r.Match}, " +
            $"at {r.RejectedPrev}, hint {r.HintIndex}/{r.HintTerm}, round {r.Round}",
        InstallSnapshot s => $"InstallSnapshot t{s.Term} at {s.Body.Snapshot.Index}",
        ViewNews v => $"ViewNews {View.Decode(v.Row.Span)}",
        _ => message.GetType().Name,
    };
}

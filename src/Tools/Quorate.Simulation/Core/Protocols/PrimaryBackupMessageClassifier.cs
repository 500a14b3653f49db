using Quorate.Protocols.Leading;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies primary-backup messages for the coverage report.</summary>
internal sealed class PrimaryBackupMessageClassifier() : MessageClassifier(Enum.GetNames<Category>())
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Category
    {
        None,
        ViewNews,
        AppendEntries,
        Beacon,
        AppendHeld,
        AppendDiffers,
        StateWanted,
        OtherTerm,
        NotStored,
        InstallSnapshot,
        ReadIndex,
        ReadPosition,
        ReadRefused,
    }

    public static PrimaryBackupMessageClassifier Instance { get; } = new();

    public override int Of(ProtocolMessage message) =>
        (int)(
            message switch
            {
                ViewNews => Category.ViewNews,
                Append a => a.Count > 0 ? Category.AppendEntries : Category.Beacon,
                AppendReply r => r.Result switch
                {
                    AppendResult.Holds => Category.AppendHeld,
                    AppendResult.Differs => Category.AppendDiffers,
                    AppendResult.NeedsState => Category.StateWanted,
                    AppendResult.OtherTerm => Category.OtherTerm,
                    _ => Category.NotStored,
                },
                InstallSnapshot => Category.InstallSnapshot,
                ReadIndex => Category.ReadIndex,
                ReadIndexReply r => r.Granted ? Category.ReadPosition : Category.ReadRefused,
                _ => Category.None,
            }
        );

    internal static string Format(ProtocolMessage message) =>
        message switch
        {
            Append a => $"Append t{a.Term} prev {a.PrevIndex}/{a.PrevTerm} last {a.Last} commit {a.Commit} round {a.Round}",
            AppendReply r => $"AppendReply t{r.Term} run {r.Run} {r.Result} match {r.Match}, "
                + $"at {r.RejectedPrev}, hint {r.HintIndex}/{r.HintTerm}, round {r.Round}",
            InstallSnapshot s => $"InstallSnapshot t{s.Term} at {s.Body.Snapshot.Index}",
            ViewNews v => $"ViewNews {View.Decode(v.Row.Span)}",
            _ => message.GetType().Name,
        };
}

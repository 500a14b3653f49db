using Quorate.Protocols.Totem;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies Totem messages for the coverage report.</summary>
internal sealed class TotemMessageClassifier() : MessageClassifier(Enum.GetNames<Category>())
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Category
    {
        None,
        Entries,
        LogWord,
        OldMessage,
        Token,
        TokenWithRequests,
        TokenOfARecovery,
        Join,
        JoinWithFailed,
        JoinAside,
        Probe,
        ProbeThatFeeds,
        CommitToken,
        Wanted,
        Held,
        Fetch,
        FetchOutside,
        Supply,
        SupplyDiffers,
        SnapshotComes,
        Snapshot,
    }

    public static TotemMessageClassifier Instance { get; } = new();

    public override int Of(ProtocolMessage message) =>
        (int)(
            message switch
            {
                Regular { Content: RingContent.Entries } => Category.Entries,
                Regular m => m.Content == RingContent.LogWord ? Category.LogWord : Category.OldMessage,
                Token m => m.Fields.Exchanging ? Category.TokenOfARecovery
                : m.Requests.Length > 0 ? Category.TokenWithRequests
                : Category.Token,
                Held => Category.Held,
                Wanted => Category.Wanted,
                Join m => m.Aside ? Category.JoinAside
                : m.Failed.IsEmpty ? Category.Join
                : Category.JoinWithFailed,
                Probe m => m.Feeds ? Category.ProbeThatFeeds : Category.Probe,
                CommitToken => Category.CommitToken,
                Fetch m => m.Ring.IsNone ? Category.FetchOutside : Category.Fetch,
                Supply m => m.SnapshotComes ? Category.SnapshotComes
                : m.Matches ? Category.Supply
                : Category.SupplyDiffers,
                SupplySnapshot => Category.Snapshot,
                _ => Category.None,
            }
        );
}

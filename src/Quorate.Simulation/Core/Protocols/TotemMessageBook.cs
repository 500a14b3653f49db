using Quorate.Protocols.Totem;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies Totem messages for the coverage report.</summary>
internal sealed class TotemMessageBook : MessageBook
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Sight
    {
        None, Entries, LogWord, OldMessage, Token, TokenWithRequests, TokenOfARecovery, Join, JoinWithFailed, JoinAside, Probe, ProbeThatFeeds, CommitToken, Wanted, Held, Fetch, FetchOutside, Supply, SupplyDiffers, SnapshotComes, Snapshot,
    }

    private TotemMessageBook() : base(Enum.GetNames<Sight>())
    {
    }

    public static TotemMessageBook Instance { get; } = new();

    public override int Of(ProtocolMessage message) => (int)(message switch
    {
        Regular m => m.Content switch { RingContent.Entries => Sight.Entries, RingContent.LogWord => Sight.LogWord, _ => Sight.OldMessage },
        Token m => m.Fields.Exchanging ? Sight.TokenOfARecovery : m.Requests.Length > 0 ? Sight.TokenWithRequests : Sight.Token,
        Held => Sight.Held,
        Wanted => Sight.Wanted,
        Join m => m.Aside ? Sight.JoinAside : m.Failed.IsEmpty ? Sight.Join : Sight.JoinWithFailed,
        Probe m => m.Feeds ? Sight.ProbeThatFeeds : Sight.Probe,
        CommitToken => Sight.CommitToken,
        Fetch m => m.Ring.IsNone ? Sight.FetchOutside : Sight.Fetch,
        Supply m => m.SnapshotComes ? Sight.SnapshotComes : m.Matches ? Sight.Supply : Sight.SupplyDiffers,
        SupplySnapshot => Sight.Snapshot,
        _ => Sight.None,
    });
}

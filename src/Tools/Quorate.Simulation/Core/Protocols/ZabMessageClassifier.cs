using Quorate.Protocols.Zab;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies ZAB messages for the coverage report.</summary>
internal sealed class ZabMessageClassifier() : MessageClassifier(Enum.GetNames<Category>())
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Category
    {
        None,
        Vote,
        Call,
        TurnsToIt,
        DoesNotTurn,
        NewEpoch,
        NewEpochOfALeader,
        Promised,
        PromisedToAnother,
        Marked,
        Propose,
        StreamOpened,
        Ping,
        Acknowledged,
        NothingMatches,
        Snapshot,
        HandOver,
        ReadPositionWanted,
        ReadPosition,
        ReadRefused,
        LossQuestion,
        LossAnswer,
    }

    public static ZabMessageClassifier Instance { get; } = new();

    public override int Of(ProtocolMessage message) =>
        (int)(
            message switch
            {
                Propose m => m.Count > 0 ? Category.Propose : Category.StreamOpened,
                Ping => Category.Ping,
                Ack m => m.Match > 0 ? Category.Acknowledged : Category.NothingMatches,
                ElectionMessage => Category.Vote,
                Call => Category.Call,
                CEpoch m => m.Turns ? Category.TurnsToIt : Category.DoesNotTurn,
                NewEpoch m => m.Elected ? Category.NewEpochOfALeader : Category.NewEpoch,
                AckEpoch m => m.Answer switch
                {
                    EpochAnswer.Promised => Category.Promised,
                    EpochAnswer.Marked => Category.Marked,
                    _ => Category.PromisedToAnother,
                },
                Snap => Category.Snapshot,
                HandOver => Category.HandOver,
                SyncRequest => Category.ReadPositionWanted,
                SyncReply m => m.Granted ? Category.ReadPosition : Category.ReadRefused,
                LossQuestion => Category.LossQuestion,
                LossAnswer => Category.LossAnswer,
                _ => Category.None,
            }
        );
}

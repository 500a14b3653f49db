using Quorate.Protocols.Zab;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>Classifies ZAB messages for the coverage report.</summary>
internal sealed class ZabMessageBook : MessageBook
{
    /// <summary>The message categories, named as in the coverage report.</summary>
    private enum Sight
    {
        None, Vote, Call, TurnsToIt, DoesNotTurn, NewEpoch, NewEpochOfALeader, Promised, PromisedToAnother, Marked, Propose, StreamOpened, Ping, Acknowledged, NothingMatches, Snapshot, HandOver, ReadPositionWanted, ReadPosition, ReadRefused,
        LossQuestion, LossAnswer,
    }

    private ZabMessageBook() : base(Enum.GetNames<Sight>())
    {
    }

    public static ZabMessageBook Instance { get; } = new();

    public override int Of(ProtocolMessage message) => (int)(message switch
    {
        Propose m => m.Count > 0 ? Sight.Propose : Sight.StreamOpened,
        Ping => Sight.Ping,
        Ack m => m.Match > 0 ? Sight.Acknowledged : Sight.NothingMatches,
        ElectionMessage => Sight.Vote,
        Call => Sight.Call,
        CEpoch m => m.Turns ? Sight.TurnsToIt : Sight.DoesNotTurn,
        NewEpoch m => m.Elected ? Sight.NewEpochOfALeader : Sight.NewEpoch,
        AckEpoch m => m.Answer switch { EpochAnswer.Promised => Sight.Promised, EpochAnswer.Marked => Sight.Marked, _ => Sight.PromisedToAnother },
        Snap => Sight.Snapshot,
        HandOver => Sight.HandOver,
        SyncRequest => Sight.ReadPositionWanted,
        SyncReply m => m.Granted ? Sight.ReadPosition : Sight.ReadRefused,
        LossQuestion => Sight.LossQuestion,
        LossAnswer => Sight.LossAnswer,
        _ => Sight.None,
    });
}

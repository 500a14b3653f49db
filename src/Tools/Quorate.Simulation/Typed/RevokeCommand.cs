using System.Text;
using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>Breaks the lock with a name and a token or, without a token, ends the root's session with that id.</summary>
internal sealed class RevokeCommand(string name, long token, Action<AnswerCode> answered)
    : Command(PrimitiveKind.Sessions, Encoding.UTF8.GetBytes(name), (byte)(token == 0 ? SessionOperation.End : SessionOperation.Break))
{
    private bool _isOver;

    public RevokeCommand(long session, Action<AnswerCode> answered)
        : this(new SessionId(session, 0).ToString(), 0, answered) { }

    internal override bool IsWanted => !_isOver;

    internal override void Write(ByteWriter into)
    {
        if (token != 0)
            new HolderFilter(QuoratePrimitiveKind.Lock, name, token, 0).Write(into);
    }

    internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => answered(code);

    protected internal override void OnUnavailable(string reason) => _isOver = true;

    protected internal override void OnOutcomeUnknown(string reason) => _isOver = true;
}

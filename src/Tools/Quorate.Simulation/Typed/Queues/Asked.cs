using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>The outcome of a command, as far as its client knows.</summary>
internal enum Outcome
{
    Answered,

    /// <summary>The command had no effect and never will.</summary>
    Never,
    Unknown,
}

/// <summary>Receives the outcome of a command. The code and the rest of the answer are valid only if it was answered.</summary>
internal delegate void CommandCallback(Outcome outcome, AnswerCode code, ref ByteReader rest);

/// <summary>A command with a completion callback.</summary>
internal sealed class CallbackCommand(
    PrimitiveKind kind,
    byte[] name,
    byte operation,
    Action<ByteWriter> arguments,
    CommandCallback callback
) : Command(kind, name, operation)
{
    private bool _isOver;

    /// <summary>Gets or sets whether a member may refuse the command as invalid.</summary>
    public bool MayBeInvalid { get; set; }

    internal override bool IsWanted => !_isOver;

    internal override void Write(ByteWriter into) => arguments(into);

    internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
    {
        if (code == AnswerCode.Invalid && !MayBeInvalid)
            throw new BreachException("AnswersFit", $"a command to {Kind} is refused: {rest.Text()}");
        Notify(code == AnswerCode.NoRoom ? Outcome.Never : Outcome.Answered, code, ref rest);
    }

    protected internal override void OnUnavailable(string reason) => Notify(Outcome.Never);

    protected internal override void OnOutcomeUnknown(string reason) => Notify(Outcome.Unknown);

    private void Notify(Outcome outcome)
    {
        var nothing = default(ByteReader);
        Notify(outcome, default, ref nothing);
    }

    private void Notify(Outcome outcome, AnswerCode code, ref ByteReader rest)
    {
        if (_isOver)
            return;
        _isOver = true;
        callback(outcome, code, ref rest);
    }
}

/// <summary>A query with a completion callback.</summary>
internal sealed class CallbackQuery(PrimitiveKind kind, byte[] name, byte operation, Action<ByteWriter> arguments, CommandCallback callback)
    : Query(kind, name, operation)
{
    protected internal override void Write(ByteWriter into) => arguments(into);

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        if (code is not (AnswerCode.Done or AnswerCode.No))
            throw new BreachException("AnswersFit", $"a query to {Kind} is answered {code}: {rest.Text()}");
        callback(Outcome.Answered, code, ref rest);
    }

    protected internal override void OnUnavailable(string reason)
    {
        var nothing = default(ByteReader);
        callback(Outcome.Never, default, ref nothing);
    }
}

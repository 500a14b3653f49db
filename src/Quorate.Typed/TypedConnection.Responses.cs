using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Connects <see cref="UnconfirmedResponses"/> to this connection and to the rows of its session.</summary>
internal sealed partial class TypedConnection
{
    private readonly UnconfirmedResponses _responses = new();

    /// <summary>Charges the responses that earlier connections of the session left unconfirmed.</summary>
    private void ChargeKeptResponses()
    {
        for (long number = 0; number < _lastNumber && _face.Space.TryFindAnswer(_sessionId, number + 1, out number, out int bytes);)
            _responses.Add(number, UnconfirmedResponses.RowBytes + bytes);
    }

    /// <summary>Charges a response that is larger than its command was charged for, or refuses one that can be produced again.</summary>
    /// <returns><see langword="false"/> if the command was refused.</returns>
    private bool AdmitResponse(long number, int bytes)
    {
        if (bytes <= LargeAnswers.KeptBytes) return true;
        if (_face.Space.TryFindAnswer(_sessionId, number, out long kept, out _) && kept == number)
        {
            _responses.Correct(number, UnconfirmedResponses.RowBytes + bytes);
            return true;
        }
        if (HasRoom || bytes <= LargeAnswers.UncountedBytes) return true;
        // It changed nothing, and the client has not read the responses before it.
        RefuseFrame(ClientFrame.Command, number, Refusal.SendAgain.Code, Refusal.SendAgain.Reason);
        return false;
    }
}

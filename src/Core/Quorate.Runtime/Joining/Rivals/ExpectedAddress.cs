using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Detects that another cluster dials this member's address and id, although its configuration lacks the caller. Emptied members
/// with a short list have then formed a second cluster (storage.md §6.6).
/// </summary>
/// <param name="isNew">Whether this member has started empty, so that its cluster may be new.</param>
internal sealed class ExpectedAddress(bool isNew)
{
    private long _formedAt = Instant.Never;
    private long _firstCallAt;

    /// <summary>Gets the handshake of the last call, while it is recent.</summary>
    public HandshakeMessage? Caller { get; private set; }

    public long ExpiresAt { get; private set; } = Instant.Never;

    /// <summary>Gets a value indicating whether the calls have continued since this member's cluster was formed.</summary>
    public bool IsSinceFormation => isNew && Caller is not null && _firstCallAt - _formedAt < ClusterAnswers.AnswerMicros;

    public void OnFormed(Instant now) => _formedAt = now.Micros;

    public void OnCall(in HandshakeMessage caller, Instant now)
    {
        if (Caller is null)
            _firstCallAt = now.Micros;
        if (Caller is not { } known || caller.Id <= known.Id) // a fixed choice keeps the message stable
            Caller = caller;
        ExpiresAt = now.Micros + ClusterAnswers.AnswerMicros;
    }

    /// <summary>Forgets a cluster that has stopped calling. Returns whether there was one.</summary>
    public bool Expire(Instant now)
    {
        if (now.Micros < ExpiresAt)
            return false;
        (Caller, ExpiresAt) = (null, Instant.Never);
        return true;
    }
}

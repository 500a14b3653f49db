namespace Quorate.Kernel;

/// <summary>A state machine whose transactions can revoke sessions (sessions.md §9).</summary>
internal interface IRevokingMachine
{
    /// <summary>Returns the session that a prepared transaction revokes if it is applied with this zxid, or 0.</summary>
    long RevokedBy(ReadOnlySpan<byte> transaction, long zxid);
}

/// <summary>Shows a state machine the sessions of its partition, including their pending changes.</summary>
internal interface IRevocableSessions
{
    /// <summary>Finds the session that another one wants to revoke, or returns <see langword="null"/> if it has ended.</summary>
    RevocationTarget? FindTarget(long session, long requester);

    /// <summary>Determines whether a session is revoked at this position of the log.</summary>
    bool IsRevoked(long session);
}

/// <summary>A session that is about to be revoked, and the member that it is attached to.</summary>
internal readonly record struct RevocationTarget(int TimeoutMillis, byte Member, bool IsPermitted);

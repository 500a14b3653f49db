namespace Quorate.Client.Core;

/// <summary>Receives the events of a <see cref="MemberSession"/> that affect pending calls.</summary>
internal interface ISessionOwner
{
    /// <summary>Gets whether no caller waits for a member and no grant is held, so that reconnecting is not urgent.</summary>
    bool IsIdle { get; }

    void OnDialing();

    /// <summary>Called after a successful handshake, when the outcome of all earlier commands is known.</summary>
    void OnServing();

    /// <summary>Called when a connection on which a member served has ended.</summary>
    void OnConnectionLost(string reason);

    void OnSessionLost();

    void OnLoginRefused(string reason);

    /// <summary>Closes the client, because its partition no longer exists.</summary>
    void Close();
}

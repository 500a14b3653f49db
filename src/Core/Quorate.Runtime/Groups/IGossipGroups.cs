namespace Quorate.Runtime.Groups;

/// <summary>Hosts the groups of protocol <c>gossip</c>. They have no log and no leader, and every member holds a full copy.</summary>
internal interface IGossipGroups : IMeasuredState
{
    long NextWake { get; }

    /// <summary>Gets a value indicating whether, after <see cref="Retire"/>, no other member still needs data from this one.</summary>
    bool IsHandedOver { get; }

    /// <summary>Handles a frame from another member. Returns false if the frame is malformed.</summary>
    bool OnFrame(ReplicaId from, ReadOnlySpan<byte> body);

    void Poll(Instant now);

    /// <summary>Stops serving clients, and asks the other members to fetch what only this member has.</summary>
    void Retire();

    /// <summary>Serves clients again after <see cref="Retire"/>, until the next call of that method.</summary>
    void Resume();

    /// <summary>Logs a warning for each group that was not handed over. The member is about to exit.</summary>
    void Stop();

    /// <summary>
    /// Returns whether this member has fetched what every reachable member held when their link came up. Later writes do not reset it.
    /// It is false for a group that this member has not opened yet, and true for one that was closed after a failure.
    /// </summary>
    bool IsCaughtUp(string group);

    /// <summary>
    /// Returns whether this member holds entries that no reachable member has confirmed. The writes of the last few seconds do not count
    /// while another member keeps up with them, because a member hands those over when it stops. Entries that were here when
    /// another member was lost always count, because this may be their last copy.
    /// </summary>
    bool HoldsUnsharedData(string group);

    /// <summary>Returns why the group was closed at this member after an internal failure, or null if it was not.</summary>
    string? CloseReasonOf(string group);
}

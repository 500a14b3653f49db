using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// Who is there: the members and all clients of a cluster, as the member that this client is connected to has heard. That is a hint, which
/// may be wrong for seconds: for lists, dashboards and choosing whom to ask first. What must be true belongs into a lock or an election.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateMembers
{
    /// <summary>Everybody who is there now: members first, then clients by their names.</summary>
    public virtual Task<IReadOnlyList<QuoratePeer>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Everybody who is there, then whoever comes, changes or goes. Steps may be left out, the last never.</summary>
    public virtual IAsyncEnumerable<QuoratePeer> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>What others see of this client beside its name. Returns at once; they hear of it soon.</summary>
    /// <param name="labels">"zone=a" and others, with commas; 255 characters at most.</param>
    /// <param name="load">0 to 255, in a measure of your own.</param>
    public virtual void Describe(string labels, int load = 0) => throw new NotSupportedException();
}

/// <summary>A member, or a client.</summary>
/// <param name="Id">A member's number; what a client drew when it started.</param>
/// <param name="IsMember">Else a client.</param>
/// <param name="State">What is believed of it.</param>
/// <param name="Name">A client's <see cref="QuorateClientOptions.ClientName"/>; empty for a member.</param>
/// <param name="Address">Where clients reach a member; where a client comes from.</param>
/// <param name="Version">Of Quorate there.</param>
/// <param name="Labels">What its operator, or its program, says of it: "zone=a".</param>
/// <param name="Load">Of a member: how busy its process keeps the machine's processors, in percent. Of a client: what it says.</param>
/// <param name="Member">The member itself, or the one that the client is connected to.</param>
[Experimental("QUORATE001")]
public sealed record QuoratePeer(
    string Id, bool IsMember, QuoratePeerState State, string Name, string Address, string Version, string Labels, int Load, int Member)
{
    /// <summary>Nothing says that it is gone.</summary>
    public bool IsThere => State <= QuoratePeerState.Silent;
}

[Experimental("QUORATE001")]
public enum QuoratePeerState
{
    Here,

    /// <summary>It does not answer, or lost its connection, and has a moment to come back.</summary>
    Silent,

    /// <summary>It did not come back.</summary>
    Gone,

    /// <summary>It said that it ends.</summary>
    Left,
}

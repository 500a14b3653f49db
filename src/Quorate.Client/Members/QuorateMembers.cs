using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;

namespace Quorate;

/// <summary>
/// Lists and watches the peers of a cluster. A peer is either a member or a client. The connected member provides the information.
/// </summary>
/// <remarks>
/// The information can be wrong for several seconds. Use it for dashboards and routing hints, and use a lock or an election where
/// correctness matters.
/// </remarks>
public abstract class QuorateMembers
{
    /// <summary>Lists the peers (members and clients) that are alive: members first, and then clients sorted by name.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<IReadOnlyList<QuoratePeer>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Returns each peer (member or client) that is alive, and then each peer that joins, changes or leaves. A slow reader may skip
    /// intermediate states, but always receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    public virtual IAsyncEnumerable<QuoratePeer> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Sets the labels and the load value that other clients see in this client's <see cref="QuoratePeer"/>. The method returns
    /// immediately, and the change spreads in the background.
    /// </summary>
    /// <param name="labels">Comma-separated labels, such as <c>zone=a,role=billing</c>; at most 255 characters.</param>
    /// <param name="load">How busy this client is, from 0 to 255, in a unit that the application defines.</param>
    /// <exception cref="ArgumentException">The labels are malformed or too long, or the load is out of range.</exception>
    public virtual void Describe(string labels, int load = 0) => throw new NotSupportedException();
}

/// <summary>Describes a member or a client of the cluster.</summary>
/// <param name="Id">For a member, its id. For a client, the random id that it chose when it started.</param>
/// <param name="IsMember"><see langword="true"/> for a member, or <see langword="false"/> for a client.</param>
/// <param name="State">The peer's state according to the failure detector.</param>
/// <param name="Name">A client's <see cref="QuorateClientOptions.ClientName"/>. It is empty for a member.</param>
/// <param name="Address">For a member, the address at which it accepts clients. For a client, the address from which it connects.</param>
/// <param name="Version">The peer's Quorate version.</param>
/// <param name="Labels">The peer's labels, such as <c>zone=a</c>.</param>
/// <param name="Load">For a member, its processor usage in percent. For a client, the load that it reported.</param>
/// <param name="Member">For a member, its own id. For a client, the id of the member that it is connected to.</param>
public sealed record QuoratePeer(
    string Id,
    bool IsMember,
    QuoratePeerState State,
    string Name,
    string Address,
    string Version,
    string Labels,
    int Load,
    int Member
)
{
    /// <summary>
    /// Gets whether the peer is considered alive: its state is <see cref="QuoratePeerState.Here"/> or
    /// <see cref="QuoratePeerState.Silent"/>.
    /// </summary>
    [JsonIgnore]
    public bool IsAlive => IsThere;

    /// <summary>Gets the same value as <see cref="IsAlive"/>. Use that property instead.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool IsThere => State <= QuoratePeerState.Silent;

    /// <summary>Omits <see cref="IsAlive"/>, so that the text is the same as in earlier releases.</summary>
    private bool PrintMembers(StringBuilder builder)
    {
        builder
            .Append(CultureInfo.CurrentCulture, $"Id = {Id}, IsMember = {IsMember}, State = {State}, Name = {Name}, ")
            .Append(CultureInfo.CurrentCulture, $"Address = {Address}, Version = {Version}, Labels = {Labels}, Load = {Load}, ")
            .Append(CultureInfo.CurrentCulture, $"Member = {Member}, IsThere = {IsThere}");
        return true;
    }
}

/// <summary>Specifies the state of a member or client according to the failure detector.</summary>
public enum QuoratePeerState
{
    /// <summary>The peer is responding.</summary>
    Here,

    /// <summary>
    /// The peer is suspected to have failed, because it is not responding or has lost its connection. It is considered alive for a short
    /// grace period.
    /// </summary>
    Silent,

    /// <summary>The peer stopped responding, did not recover within a short grace period, and is presumed dead.</summary>
    Gone,

    /// <summary>The peer shut down gracefully.</summary>
    Left,
}

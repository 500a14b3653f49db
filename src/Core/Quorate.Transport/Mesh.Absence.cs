namespace Quorate.Transport;

// Tracks which members are unreachable, and why.
internal sealed partial class Mesh
{
    /// <summary>
    /// Describes a member with its address and the reason why its link is down, such as <c>member 2 (10.0.0.2:7101: connection
    /// refused)</c>.
    /// </summary>
    public string Describe(ReplicaId id) => _byId[id.Value]?.Describe() ?? NameOf(id);

    /// <summary>Returns why the link to a member is down, or an empty string if it is up or the reason is unknown.</summary>
    public CloseReason DownReason(ReplicaId id) =>
        ExclusionOf(id) is { } excluded ? new(CloseKind.Rejected, excluded)
        : _byId[id.Value] is { IsEstablished: false } peer ? new(peer.DownKind, peer.DownReason)
        : CloseReason.None;

    /// <summary>Determines whether a dial to a member has succeeded or failed since the start.</summary>
    public bool HasDialed(ReplicaId id) => _byId[id.Value] is not { WasUp: false, Address: not null, DownReason.Length: 0 };

    private static string NameOf(ReplicaId id) => $"member {id.Value}";
}

using System.Globalization;

namespace Quorate.Transport;

/// <summary>What a member states about its own cluster when it refuses a link.</summary>
/// <param name="Member">The member's id.</param>
/// <param name="Cluster">The id of its cluster, or 0 if it has none or does not state it.</param>
/// <param name="Origin">The cluster from which its cluster was restored or recovered, or 0.</param>
/// <param name="HasQuorum">Whether it is linked to a quorum of its cluster's voters.</param>
/// <param name="Defers">Whether it has not served since its start, and waits if it has a rival with a quorum (storage.md §6.6).</param>
/// <param name="ListsCaller">Whether it expects a member of its own cluster at the refused member's address.</param>
/// <param name="HasTwin">Whether it is linked to another process with the refused member's id, at that member's address.</param>
internal readonly record struct ClusterClaim(
    ReplicaId Member,
    ulong Cluster,
    ulong Origin = 0,
    bool HasQuorum = false,
    bool Defers = false,
    bool ListsCaller = false,
    bool HasTwin = false
);

/// <summary>The response to a handshake that is refused. Older releases neither send nor read the claim at its end.</summary>
internal readonly record struct Refusal(RefusalReason Reason, string Text, ClusterClaim Claim)
{
    private const int ClusterDigits = 16;

    /// <summary>Gets a value indicating whether the response has contained the claim, which older releases omit.</summary>
    public bool HasClaim { get; private init; }

    public void Write(ByteWriter into, ushort format)
    {
        int start = Frame.Begin(into, FrameKind.Refusal);
        into.UInt32(HandshakeMessage.Magic);
        into.UInt16(format);
        into.Byte((byte)Reason);
        HandshakeMessage.WriteText(into, Text);
        into.Byte(Claim.Member.Value);
        into.UInt64(Claim.Cluster);
        into.UInt64(Claim.Origin);
        into.Bool(Claim.HasQuorum);
        into.Bool(Claim.Defers);
        into.Bool(Claim.ListsCaller);
        into.Bool(Claim.HasTwin);
        Frame.End(into, start);
    }

    /// <summary>Parses the response of a dialed member, or returns <see langword="null"/> if it is malformed.</summary>
    public static Refusal? Read(ReadOnlySpan<byte> body, ReplicaId dialed)
    {
        var r = new ByteReader(body);
        uint magic = r.UInt32();
        r.UInt16();
        var reason = (RefusalReason)r.Byte();
        string text = HandshakeMessage.ReadText(ref r);
        bool hasClaim = !r.AtEnd;
        var claim = !hasClaim
            ? new ClusterClaim(dialed, reason == RefusalReason.OtherCluster ? ClusterIn(text) : 0)
            : new ClusterClaim(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64(), r.Bool(), r.Bool(), r.Bool(), r.Bool());
        return r.Ok && magic == HandshakeMessage.Magic ? new Refusal(reason, text, claim) { HasClaim = hasClaim } : null;
    }

    /// <summary>Older releases name their cluster only at the end of the text.</summary>
    private static ulong ClusterIn(string text) =>
        text.Length >= ClusterDigits
        && ulong.TryParse(text.AsSpan(^ClusterDigits), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong id)
            ? id
            : 0;
}

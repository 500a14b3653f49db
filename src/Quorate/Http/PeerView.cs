using System.Globalization;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>What /api/members tells of a member or a client that is there.</summary>
/// <param name="Id">A member's number; what a client drew when it started.</param>
/// <param name="Kind">member or client.</param>
/// <param name="State">here, or silent: it does not answer and has a moment to come back.</param>
/// <param name="Member">The member itself, or the one that the client is connected to.</param>
/// <param name="Name">Of a client.</param>
/// <param name="Address">Where clients reach a member; where a client comes from.</param>
/// <param name="Version">Of Quorate there.</param>
/// <param name="Labels">zone=a, and others.</param>
/// <param name="Load">Percent of the machine's processors that a member's process uses; of a client what it says.</param>
internal sealed record PeerView(
    string Id, string Kind, string State, int Member, string Name, string Address, string Version, string Labels, int Load)
{
    /// <summary>Members first, then clients by the member that they are connected to.</summary>
    public static IReadOnlyList<PeerView> Of(IEnumerable<PeerLine> lines) =>
        [.. lines.Where(static l => l.IsThere).OrderBy(static l => !l.IsMember).ThenBy(static l => l.Speaker)
            .ThenBy(static l => l.Name, StringComparer.Ordinal).ThenBy(static l => l.Id).Select(static l => new PeerView(
                l.Id.ToString(l.IsMember ? "d" : "x", CultureInfo.InvariantCulture), l.IsMember ? "member" : "client",
                l.State == PeerLine.Here ? "here" : "silent", (int)l.Speaker, l.Name, l.Address, l.Version, l.Labels, l.Load))];
}

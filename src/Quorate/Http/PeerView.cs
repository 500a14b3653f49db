using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>A member or client in the response of /api/members.</summary>
/// <param name="Id">A member's ID, or the random ID that a client chose at startup.</param>
/// <param name="Kind">member or client.</param>
/// <param name="State">here, or silent if it is unresponsive but still within its grace period.</param>
/// <param name="Member">The member itself, or the one that the client is connected to.</param>
/// <param name="Name">A client's name.</param>
/// <param name="Address">A member's client address, or a client's remote address.</param>
/// <param name="Load">A member's CPU usage in percent of the machine, or the load that a client reports.</param>
internal sealed record PeerView(
    string Id,
    [property: AllowedValues("member", "client")] string Kind,
    [property: AllowedValues("here", "silent")] string State,
    int Member,
    string Name,
    string Address,
    string Version,
    string Labels,
    int Load
)
{
    /// <summary>Members first, then clients by the member that they are connected to.</summary>
    public static IReadOnlyList<PeerView> Of(IEnumerable<PeerRecord> lines) =>
        [
            .. lines
                .Where(static l => l.IsAlive)
                .OrderBy(static l => !l.IsMember)
                .ThenBy(static l => l.ViaMember)
                .ThenBy(static l => l.Name, StringComparer.Ordinal)
                .ThenBy(static l => l.Id)
                .Select(static l => new PeerView(
                    l.Id.ToString(l.IsMember ? "d" : "x", CultureInfo.InvariantCulture),
                    l.IsMember ? "member" : "client",
                    l.State == PeerRecord.Alive ? "here" : "silent",
                    (int)l.ViaMember,
                    l.Name,
                    l.Address,
                    l.Version,
                    l.Labels,
                    l.Load
                )),
        ];
}

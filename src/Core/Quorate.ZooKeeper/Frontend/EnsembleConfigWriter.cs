using System.Globalization;
using System.Text;
using Quorate.Runtime.Membership;

namespace Quorate.ZooKeeper;

/// <summary>A member as /zookeeper/config lists it.</summary>
/// <param name="Address">The HOST:PORT of its peer port.</param>
/// <param name="Client">The HOST:PORT of its client port as bound, or empty if it has none or it is unknown.</param>
/// <param name="Line">Its server line, which is shown instead of the other values, or null.</param>
internal readonly record struct EnsembleMember(byte Id, string Address, bool Votes, string Client, bool IsSelf, ServerLine? Line = null)
{
    public long ServerId => Line?.Id ?? Id;

    /// <summary>Gets its group and weight if quorums are hierarchical, or null.</summary>
    public (int Group, int Weight)? Hierarchy { get; init; }
}

/// <summary>Supplies the content of /zookeeper/config from the member's view of its ensemble.</summary>
internal interface IEnsemble
{
    /// <summary>
    /// Returns true if the content may have changed since the last call. A null text means that the node is empty, as in a standalone
    /// ZooKeeper.
    /// </summary>
    bool TryRead(out byte[]? text);
}

/// <summary>
/// Writes /zookeeper/config in the format of ZooKeeper's QuorumVerifier: server.ID=HOST:PORT:ELECTIONPORT:ROLE;CLIENTHOST:CLIENTPORT for
/// each member, then any group.N and weight.ID lines, then version=HEX. Clients such as Curator's EnsembleTracker connect to the client
/// addresses, so unreachable ones are omitted.
/// </summary>
internal static class EnsembleConfigWriter
{
    /// <summary>Quorate has no separate election port, and ZooKeeper's parser rejects a line whose two ports are equal.</summary>
    private const string NoElectionPort = "0";

    public static byte[] Text(IReadOnlyList<EnsembleMember> members, long version)
    {
        var text = new StringBuilder();
        foreach (var m in members)
        {
            if (m.Address.Length == 0)
                continue; // a member that started alone and was never given an address
            if (m.Line is { } line)
            {
                text.Append(line).Append('\n');
                continue;
            }
            string role = m.Votes ? "participant" : "observer";
            text.Append(CultureInfo.InvariantCulture, $"server.{m.Id}={m.Address}:{NoElectionPort}:{role}");
            if (ClientEndpoints.Reachable(m.Client, m.Address, m.IsSelf) is { Length: > 0 } client)
                text.Append(';').Append(client);
            text.Append('\n');
        }
        AppendHierarchy(text, [.. members.Where(static m => m is { Votes: true, Hierarchy: not null })]);
        return Encoding.UTF8.GetBytes(text.Append(CultureInfo.InvariantCulture, $"version={version:x}").ToString());
    }

    private static void AppendHierarchy(StringBuilder text, EnsembleMember[] participants)
    {
        foreach (var group in participants.GroupBy(static m => m.Hierarchy!.Value.Group).OrderBy(static group => group.Key))
        {
            var ids = group.Select(static m => m.ServerId.ToString(CultureInfo.InvariantCulture));
            text.Append(CultureInfo.InvariantCulture, $"group.{group.Key}={string.Join(':', ids)}\n");
        }
        foreach (var m in participants)
            text.Append(CultureInfo.InvariantCulture, $"weight.{m.ServerId}={m.Hierarchy!.Value.Weight}\n");
    }
}

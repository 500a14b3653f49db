using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// The address at which a member listens for peers, and the address that they dial. A restarted member needs no member list, because its
/// recorded configuration has its address (storage.md §6.4).
/// </summary>
internal readonly record struct LocalEndpoint(string Address, string? ListenAddress, bool Recorded)
{
    /// <summary>Determines the endpoint from the settings and the recorded configuration.</summary>
    /// <param name="listed">The member's address in the configured list, or an empty string.</param>
    /// <param name="asked">The configured listen address, or <see langword="null"/>.</param>
    /// <param name="recorded">The newest configuration in the directory, or <see langword="null"/> before bootstrap.</param>
    public static LocalEndpoint Of(StorageOptions options, string listed, string? asked, ClusterConfiguration? recorded)
    {
        string known = recorded?.Find(options.Self)?.Address ?? "";
        string address = listed.Length > 0 ? listed : known;
        if (asked is not null || listed.Length > 0 || known.Length > 0)
            return new LocalEndpoint(address, asked ?? (listed.Length > 0 ? null : known), asked is null);
        if (recorded is { Members.Length: > 1 } && recorded.Find(options.Self) is not null)
            throw new StorageRefusal(
                $"{options.DataDirectory} belongs to a cluster of {recorded.Members.Length} members, but does not "
                    + "record this member's peer address: specify --peer HOST:PORT, or list all members with --members"
            );
        return new LocalEndpoint("", null, false);
    }

    /// <summary>
    /// Starts listening, and returns the bound address or an empty string. If the member is <paramref name="alone"/>, failing to bind a
    /// recorded address is only a warning.
    /// </summary>
    public string Open(Mesh mesh, bool alone, IEventLog eventLog)
    {
        if (ListenAddress is not { Length: > 0 } place)
            return "";
        try
        {
            return mesh.Listen(place);
        }
        catch (NetworkException no) when (Recorded)
        {
            string line =
                $"{no.Message}; the recorded configuration lists this member at {place}. If the member has moved, specify "
                + "its new address with --peer HOST:PORT";
            if (!alone)
                throw new StorageRefusal(line);
            eventLog.Log(LogEvent.Setting, Severity.Warning, line + ". Until then, no other member can join this one");
            return "";
        }
    }
}

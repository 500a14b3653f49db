using System.Globalization;

namespace Quorate.Kernel;

/// <summary>A <c>server.N</c> line of a ZooKeeper configuration.</summary>
/// <param name="Host">The host of the quorum port, without brackets.</param>
/// <param name="ClientAddress">The address after the semicolon, as HOST:PORT, or an empty string.</param>
internal sealed record ServerLine(long Id, string Host, int QuorumPort, int ElectionPort, bool IsObserver, string ClientAddress)
{
    public const string Prefix = "server.";
    private const string Form = "the line must have the form HOST:QUORUMPORT:ELECTIONPORT[:participant|observer][;[HOST:]CLIENTPORT]";
    private const int MaxHostChars = 253;

    // The member ids for large server ids. The count is prime, so that evenly spaced server ids get different ones.
    private const int FirstMappedId = 120;
    private const int MappedIds = 131;

    /// <summary>Gets whether the line had further addresses after a vertical bar. Only the first address is used.</summary>
    public bool HasMoreAddresses { get; init; }

    public ReplicaId MemberId => MemberIdOf(Id);

    /// <summary>Gets whether the host stands for all addresses of the machine.</summary>
    public bool IsWildcard => Host == "0.0.0.0" || (IsIPv6(Host) && Host.All(static c => c is '0' or ':'));

    /// <summary>Gets the HOST:PORT of the quorum port, as written.</summary>
    public string Address => Join(Host, QuorumPort);

    /// <summary>Gets the address that another server dials. As in Java, a wildcard then means the local machine.</summary>
    public string DialedAddress => IsWildcard ? Join(IsIPv6(Host) ? "::1" : "127.0.0.1", QuorumPort) : Address;

    /// <summary>Gets the quorum port on all addresses of the machine.</summary>
    public string WildcardAddress => Join(IsIPv6(Host) ? "::" : "0.0.0.0", QuorumPort);

    /// <summary>Maps a server id to a member id. The result depends on no other server, so changes of the list never affect it.</summary>
    public static ReplicaId MemberIdOf(long id) =>
        new(
            id switch
            {
                0 => 254,
                > 0 and < 255 => (byte)id,
                _ => (byte)(FirstMappedId + (unchecked((ulong)id) % MappedIds)),
            }
        );

    /// <summary>Returns a member's line with its current role. A learner that gets a vote once it has caught up is a participant.</summary>
    public static ServerLine Of(ConfiguredMember member) =>
        (member.Server ?? new ServerLine(member.Id.Value, "", 0, 0, false, "").At(member.Address)) with
        {
            IsObserver = !member.Voter && !member.Returning,
        };

    /// <summary>Parses a whole line, <c>server.N=...</c>. Returns null and a reason if it is invalid.</summary>
    public static ServerLine? Parse(string line, out string reason)
    {
        reason = "the line must start with server.ID=";
        return
            line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]
            && key.StartsWith(Prefix, StringComparison.Ordinal)
            && ParseId(key[Prefix.Length..]) is { } id
            ? Parse(id, value, out reason)
            : null;
    }

    public static long? ParseId(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out long id) ? id : null;

    /// <summary>Parses the text after <c>server.N=</c>. Returns null and a reason if it is invalid.</summary>
    public static ServerLine? Parse(long id, string value, out string reason)
    {
        reason = Form;
        string[] halves = value.Trim().TrimEnd(';').Split(';', StringSplitOptions.TrimEntries);
        if (halves.Length > 2 || (halves.Length == 1 ? "" : ParseClient(halves[1])) is not { } client)
            return null;
        ServerLine? first = null;
        string role = "";
        foreach (string address in halves[0].Split('|', StringSplitOptions.TrimEntries))
        {
            string[] fields = Fields(address);
            if (fields.Length is not (3 or 4) || !IsHost(fields[0]))
                return null;
            var line = new ServerLine(id, fields[0], Port(fields[1]), Port(fields[2]), false, client);
            string named = fields.Length == 4 ? fields[3].ToLowerInvariant() : role;
            string? error =
                line.QuorumPort <= 0 || line.ElectionPort < 0 ? "a port is not a number from 1 to 65535"
                : line.QuorumPort == line.ElectionPort ? "the quorum port and the election port must differ"
                : named is not ("" or "participant" or "observer") ? "the role must be participant or observer"
                : role.Length > 0 && named != role ? "all addresses of a server must have the same role"
                : null;
            if (error is not null)
            {
                reason = error;
                return null;
            }
            first = first is null ? line : first with { HasMoreAddresses = true };
            role = named;
        }
        reason = "";
        return first! with { IsObserver = role == "observer" };
    }

    /// <summary>Returns this line with another HOST:PORT for the quorum port.</summary>
    public ServerLine At(string address) =>
        Fields(address) is [var host, var port] ? this with { Host = host, QuorumPort = Port(port) } : this;

    public bool HasAddressOf(ServerLine other) => DialedAddress.Equals(other.DialedAddress, StringComparison.OrdinalIgnoreCase);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Id}={Address}:{ElectionPort}:{(IsObserver ? "observer" : "participant")}")
        + (ClientAddress.Length > 0 ? ";" + ClientAddress : "");

    /// <summary>Writes a member's line, if it has one. The address is rarely repeated, because the identity file is small.</summary>
    public static void Write(ByteWriter w, ConfiguredMember member)
    {
        w.Bool(member.Server is not null);
        if (member.Server is not { } line)
            return;
        w.Int64(line.Id);
        w.Int32(line.ElectionPort);
        w.Text(line.ClientAddress);
        w.Text(line.Address == member.Address ? "" : line.Address);
    }

    public static ServerLine? Read(ref ByteReader r, ConfiguredMember member)
    {
        if (!r.Bool())
            return null;
        var line = new ServerLine(r.Int64(), "", 0, r.Int32(), !member.Voter && !member.Returning, r.Text());
        return line.At(r.Text() is { Length: > 0 } address ? address : member.Address);
    }

    private static string? ParseClient(string text) =>
        Fields(text) switch
        {
            [var port] when Port(port) >= 0 => Join("0.0.0.0", Port(port)),
            [var host, var port] when IsHost(host) && Port(port) >= 0 => Join(host, Port(port)),
            _ => null,
        };

    /// <summary>Splits at the colons that are outside the brackets of a leading IPv6 address.</summary>
    private static string[] Fields(string text)
    {
        if (!text.StartsWith('['))
            return text.Split(':');
        int end = text.IndexOf("]:", StringComparison.Ordinal);
        return end < 0 ? [] : [text[1..end], .. text[(end + 2)..].Split(':')];
    }

    private static int Port(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) ? port : -1;

    private static bool IsHost(string host) =>
        host.Length <= MaxHostChars
        && host.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':' or '%')
        && Uri.CheckHostName(host) != UriHostNameType.Unknown;

    private static bool IsIPv6(string host) => host.Contains(':', StringComparison.Ordinal);

    private static string Join(string host, int port) =>
        (IsIPv6(host) ? $"[{host}]:" : host + ":") + port.ToString(CultureInfo.InvariantCulture);
}

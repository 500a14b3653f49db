using Quorate.ZooKeeper;

namespace Quorate.Simulation.ZooKeeperClients;

/// <summary>The options of a <see cref="ZooKeeperClient"/>.</summary>
internal sealed class ClientOptions
{
    /// <summary>The servers as HOST:PORT. The client tries them in rotation, in an order that the seed chooses.</summary>
    public required IReadOnlyList<string> Servers { get; init; }

    public int SessionTimeoutMillis { get; init; } = 10_000;

    /// <summary>Chooses the order of servers and the pauses between rounds.</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>Whether to try the servers in the listed order.</summary>
    public bool KeepOrder { get; init; }

    /// <summary>Whether to start a new session automatically after an expiry, as kazoo and Curator do.</summary>
    public bool NewSessionAfterExpiry { get; init; } = true;

    /// <summary>Whether to restore watches after a reconnect, as the Java client does. Otherwise they are dropped, as in kazoo.</summary>
    public bool KeepWatches { get; init; } = true;

    /// <summary>The longest pause after a round in which no server answered. The first pause is one sixteenth of it.</summary>
    public int LongestPauseMillis { get; init; } = 1000;

    /// <summary>The timeout for connecting and the handshake, or 0 for the session timeout divided by the number of servers.</summary>
    public int ConnectMillis { get; init; }
}

/// <summary>The connection and session state of a <see cref="ZooKeeperClient"/>.</summary>
internal enum ClientState : byte
{
    /// <summary>Not started.</summary>
    New,

    /// <summary>Looking for a server. The session, if any, may still be alive.</summary>
    Disconnected,
    Connected,

    /// <summary>The session has ended, along with its ephemeral nodes and watches.</summary>
    Expired,
    Closed,
}

/// <summary>
/// Receives the client's state changes, replies and events. It is called from <see cref="ZooKeeperClient.Poll"/> and from connection
/// callbacks, and may issue new requests.
/// </summary>
internal interface IClientListener
{
    void OnState(ZooKeeperClient client, ClientState state);

    void OnReply(ZooKeeperClient client, in ClientReply reply);

    void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid);
}

/// <summary>
/// A reply, or a notice that none will arrive: <see cref="ErrorCode.ConnectionLoss"/> (the outcome is unknown) or
/// <see cref="ErrorCode.SessionExpired"/>.
/// </summary>
internal readonly ref struct ClientReply
{
    public int Op { get; init; }

    /// <summary>The tag that the caller passed with the request.</summary>
    public long Tag { get; init; }

    /// <summary>The zxid of the reply, or 0 if none arrived.</summary>
    public long Zxid { get; init; }

    public int Error { get; init; }

    /// <summary>The undecoded response record.</summary>
    public ReadOnlySpan<byte> Body { get; init; }

    public bool Ok => Error == ErrorCode.Ok;

    /// <summary>The data of a getData.</summary>
    public ReadOnlySpan<byte> Data
    {
        get
        {
            var r = new JuteReader(Body);
            return r.Buffer(out _);
        }
    }

    /// <summary>The path of a create or sync.</summary>
    public ReadOnlySpan<byte> Path => Data;

    /// <summary>The Stat that ends the record of getData, exists, setData, setACL, create2, getChildren2, getACL.</summary>
    public WireStat Stat => WireStat.Read(Body.Length < WireStat.Size ? default : Body[^WireStat.Size..]);

    /// <summary>The names of a getChildren or getChildren2.</summary>
    public string[] Names()
    {
        var r = new JuteReader(Body);
        var names = new string[r.Count(4, out _)];
        for (int i = 0; i < names.Length; i++)
            names[i] = System.Text.Encoding.UTF8.GetString(r.Buffer(out _));
        return names;
    }
}

/// <summary>A decoded ZooKeeper Stat.</summary>
internal readonly record struct WireStat(
    long Czxid,
    long Mzxid,
    long Ctime,
    long Mtime,
    int Version,
    int Cversion,
    int Aversion,
    long EphemeralOwner,
    int DataLength,
    int NumChildren,
    long Pzxid
)
{
    public const int Size = 68;

    public static WireStat Read(ReadOnlySpan<byte> bytes)
    {
        var r = new JuteReader(bytes);
        return new WireStat(r.Long(), r.Long(), r.Long(), r.Long(), r.Int(), r.Int(), r.Int(), r.Long(), r.Int(), r.Int(), r.Long());
    }
}

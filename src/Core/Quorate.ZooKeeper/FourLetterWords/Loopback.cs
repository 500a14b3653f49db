using System.Net;

namespace Quorate.ZooKeeper;

/// <summary>Determines whether an address is reachable only from this machine.</summary>
internal static class Loopback
{
    public static bool Is(string hostAndPort)
    {
        int colon = hostAndPort.LastIndexOf(':');
        string host = (colon < 0 ? hostAndPort : hostAndPort[..colon]).Trim('[', ']');
        return host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
    }
}

using System.Net;
using System.Net.Sockets;
using Quorate.Wire.Platform;
using Quorate.Wire.Tls;

namespace Quorate.Client;

/// <summary>
/// One DNS lookup, which connection attempts share. If the name server is slow or fails, they use its previous answer, because the machine
/// that has failed may have run both a member and the name server (hosts.md §4).
/// </summary>
internal sealed class HostLookup(HostLookup? previous)
{
    private const int RefreshMillis = 250;

    /// <summary>Shorter than a connection attempt with the default timeout, so that the reported cause is the name server.</summary>
    private const int FirstAnswerMillis = 1_500;

    private readonly object _gate = new();
    private IPAddress[] _addresses = previous?._addresses ?? [];
    private CloseReason? _failure = CloseReason.Other("the host name cannot be resolved: the name server does not answer");
    private volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Asks the name server, and blocks until the system's resolver gives up.</summary>
    public void Run(string host, Func<string, IPAddress[]> resolve)
    {
        try
        {
            End(resolve(host), null);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            var kind = unknown is SocketException error ? SocketErrors.Of(error).Kind : CloseKind.Unknown;
            string text = Shortage.LacksDescriptors()
                ? ClientShortage.NoDescriptors
                : $"the host name cannot be resolved: {unknown.Message}";
            End(kind == CloseKind.NoHost ? [] : _addresses, new(kind, text));
        }
        finally
        {
            _hasEnded = true; // also after a failed allocation, so that the next attempt starts another lookup
        }
    }

    /// <summary>Blocks for a limited time, and returns the newest addresses, or why there are none.</summary>
    public (IPAddress[] Found, CloseReason? Failure) Wait()
    {
        lock (_gate)
        {
            if (!_hasEnded)
                Monitor.Wait(_gate, _addresses.Length > 0 ? RefreshMillis : FirstAnswerMillis);
            return (_addresses, _addresses.Length > 0 ? null : _failure);
        }
    }

    private void End(IPAddress[] addresses, CloseReason? failure)
    {
        lock (_gate)
        {
            (_addresses, _failure) = (addresses, failure);
            _hasEnded = true;
            Monitor.PulseAll(_gate);
        }
    }
}

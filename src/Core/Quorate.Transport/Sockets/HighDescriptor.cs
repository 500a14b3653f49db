namespace Quorate.Transport.Sockets;

/// <summary>
/// Keeps a copy of a link's descriptor above those of the clients. Linux closes the sockets of a killed process from the highest descriptor
/// down, so the reset that starts an election would otherwise follow those of thousands of clients.
/// </summary>
internal sealed class HighDescriptor : IDisposable
{
    /// <summary>Up to this number of connections, closing all of them takes only a few milliseconds.</summary>
    public const int FewConnections = 500;

    /// <summary>The allowance for the process's other descriptors.</summary>
    private const int OtherDescriptors = 512;

    private Descriptor? _copy;
    private int _coveredConnections;

    /// <summary>Moves the copy up if the connections have outgrown it. Near the limit of descriptors, it stays where it is.</summary>
    public void KeepAbove(int connections, Descriptor link)
    {
        if (connections <= _coveredConnections)
            return;
        _coveredConnections = connections + FewConnections;
        var higher = new Descriptor(Libc.fcntl(link.Number, Libc.F_DUPFD_CLOEXEC, _coveredConnections + OtherDescriptors));
        if (!higher.IsInvalid)
            (_copy, higher) = (higher, _copy);
        higher?.Dispose();
    }

    public void Dispose() => _copy?.Dispose();
}

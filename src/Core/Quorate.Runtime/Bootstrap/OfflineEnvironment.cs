using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Bootstrap;

/// <summary>Stub I/O for working on a state while no member is running. It has no peers, no network and no randomness.</summary>
internal sealed class OfflineEnvironment : INetwork, IMeshHandler, IRandomSource, IApplySink, IEventLog
{
    public static OfflineEnvironment Instance { get; } = new();

    public static Mesh MeshOf(IdentityFile identity) =>
        new(Instance, Instance, new MeshIdentity(identity.Self, identity.Directory, identity.Run, identity.ClusterId), Instance);

    public Connection Connect(string address, IConnectionOwner owner) => throw NoNetwork();

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => throw NoNetwork();

    public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) { }

    public void OnLinkDown(ReplicaId peer) { }

    public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body) => true;

    public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length) { }

    public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) { }

    public void OnBulkEnd(Sender from, bool whole) { }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

    public void Fill(Span<byte> bytes) => bytes.Fill(1);

    public void Log(LogEvent kind, Severity level, string text) { }

    private static NetworkException NoNetwork() => new("the network is not available during offline recovery");
}

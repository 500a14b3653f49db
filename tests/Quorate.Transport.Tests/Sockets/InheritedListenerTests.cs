using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>A child process that the application is starting has a copy of every descriptor from its fork until its exec.</summary>
[Collection(nameof(RealSockets))]
[Trait("Platform", "Linux")]
public sealed partial class InheritedListenerTests
{
    [Theory, InlineData("epoll", false), InlineData("managed", false), InlineData("epoll", true)]
    public void A_port_is_free_although_a_copy_of_its_listener_is_open(string kind, bool tls)
    {
        using var authority = new Authority();
        using var host = new TestHost(kind);
        var certificates = new Certificates(new TlsFiles(authority.Issue("member")), static (_, _) => { });
        INetwork network = tls
            ? new TlsNetwork(host.Network, certificates, ClientCertificatePolicy.None, new HandshakeFailureLog(host.EventLog, false))
            : host.Network;
        int port = Ports.Free();
        network.Listen($"127.0.0.1:{port}", static _ => null);
        host.Loop.Start();
        using var copy = new SafeFileHandle(Duplicate(DescriptorOfListener(port)), ownsHandle: true);

        host.Loop.Dispose();

        Assert.Null(Record.Exception(() => Endpoints.Listen($"127.0.0.1:{port}").Dispose()));
        Assert.Empty(host.EventLog.LinesExceptStalls);
    }

    private static int DescriptorOfListener(int port)
    {
        string inode = File.ReadLines("/proc/self/net/tcp")
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .First(row => row[1] == $"0100007F:{port:X4}" && row[3] == "0A")[9];
        return int.Parse(
            new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().First(l => l.LinkTarget == $"socket:[{inode}]").Name
        );
    }

    [LibraryImport("libc", EntryPoint = "dup")]
    private static partial int Duplicate(int descriptor);
}

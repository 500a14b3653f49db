using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Commands;
using Quorate.Shell;

namespace Quorate.Client.Tests.Hosting;

/// <summary>A member on a port of its own, which can be stopped and started again. Without a disk: the next one is a new cluster.</summary>
internal sealed class OneMemberForAWhile
{
    private readonly int _port = PortClaims.Claim(1)!.Value;
    private QuorateMember? _member;

    public async Task<string> StartAsync()
    {
        string address = "127.0.0.1:" + _port.ToString(CultureInfo.InvariantCulture);
        _member = new(
            new()
            {
                Storage = "memory",
                ZooKeeper = address,
                TickTime = 1000,
                MinSessionTimeout = 500,
            },
            NullLogger.Instance
        );
        _member.Start();
        await _member.Serving;
        return address;
    }

    public async Task StopAsync() => await _member!.DisposeAsync();
}

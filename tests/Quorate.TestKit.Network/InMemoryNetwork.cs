using System.Runtime.CompilerServices;
using Xunit;

namespace Quorate.TestKit.Network;

/// <summary>Runs one turn in each step of an <see cref="InMemoryNetwork"/>, as an event loop would.</summary>
internal interface ITurnHandler
{
    /// <summary>Runs before the endpoint receives the step's input.</summary>
    void BeginTurn(Instant now);

    /// <summary>Runs after the endpoint has received the step's input.</summary>
    void Poll(Instant now);
}

/// <summary>
/// Connects members and clients in unit tests, with a clock that advances one millisecond per step. Bytes that are sent in one step arrive
/// in order in the next.
/// </summary>
internal sealed class InMemoryNetwork
{
    private readonly List<NetworkEndpoint> _endpoints = [];
    private readonly HashSet<(NetworkEndpoint, NetworkEndpoint)> _held = [];

    public long Micros { get; private set; } = 1_000_000;
    public Instant Now => new(Micros, Micros / 1000);

    public NetworkEndpoint Open(string address, ITurnHandler? handler = null)
    {
        var endpoint = new NetworkEndpoint(this, address) { Handler = handler };
        _endpoints.Add(endpoint);
        return endpoint;
    }

    /// <summary>Delays all bytes and connection attempts between two endpoints until <see cref="Release"/>. Neither is notified.</summary>
    public void Hold(NetworkEndpoint a, NetworkEndpoint b)
    {
        _held.Add((a, b));
        _held.Add((b, a));
    }

    public void Release(NetworkEndpoint a, NetworkEndpoint b)
    {
        _held.Remove((a, b));
        _held.Remove((b, a));
    }

    /// <summary>Resets every connection between two endpoints. Bytes in flight are lost.</summary>
    public void Cut(NetworkEndpoint a, NetworkEndpoint b)
    {
        foreach (var connection in a.Connections.Concat(b.Connections).ToArray())
            if (connection.Other is { } other && IsEither(connection.Endpoint) && IsEither(other.Endpoint))
                connection.Break();

        bool IsEither(NetworkEndpoint endpoint) => endpoint == a || endpoint == b;
    }

    public void Run(long millis)
    {
        for (long i = 0; i < millis; i++)
            Step();
    }

    /// <summary>Runs until the condition holds, and fails the test if it does not within the specified simulated time.</summary>
    public void Until(Func<bool> done, long millis = 20_000, [CallerArgumentExpression(nameof(done))] string condition = "")
    {
        for (long i = 0; i < millis; i++)
        {
            if (done())
                return;
            Step();
        }
        Assert.True(done(), $"The condition is still false after {millis} ms of simulated time: {condition}");
    }

    /// <summary>Advances the clock without running any turn, as if all machines were suspended.</summary>
    public void Sleep(long millis) => Micros += millis * 1000;

    internal bool IsHeld(NetworkEndpoint a, NetworkEndpoint b) => _held.Contains((a, b));

    internal NetworkEndpoint? FindListener(string address) => _endpoints.Find(e => e.Accept is not null && e.Address == address && e.Alive);

    private void Step()
    {
        Micros += 1000;
        foreach (var endpoint in _endpoints.ToArray())
        {
            if (!endpoint.Alive || endpoint.Stopped)
                continue;
            endpoint.Handler?.BeginTurn(Now);
            endpoint.Receive();
            endpoint.Handler?.Poll(Now);
        }
        foreach (var endpoint in _endpoints)
            endpoint.Send();
    }
}

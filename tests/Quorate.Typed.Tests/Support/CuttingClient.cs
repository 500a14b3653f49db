using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Support;

/// <summary>Runs the real client core on the in-memory network, and cuts its connections between frames at random.</summary>
internal sealed class CuttingClient : ITurnHandler, INetwork, IEventLog
{
    private readonly NetworkEndpoint _endpoint;
    private Prng _random;

    public CuttingClient(TypedCluster cluster, ulong seed)
    {
        _random = new Prng(seed);
        _endpoint = cluster.Network.Open("core:1", this);
        Core = new ClientCore(this, new ClientSettings { Servers = [.. cluster.Members.Select(m => m.Address)], Seed = seed }, this);
    }

    public ClientCore Core { get; }

    /// <summary>Gets or sets the probability that the connection is cut after a frame.</summary>
    public double CutProbability { get; set; }
    public int CutCount { get; private set; }

    public void BeginTurn(Instant now) => Core.BeginTurn(now);

    public void Poll(Instant now) => Core.Poll(now);

    public Connection Connect(string address, IConnectionOwner owner) => _endpoint.Connect(address, new Cutter(this, owner));

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        throw new NotSupportedException("a client does not listen");

    public void Log(LogEvent kind, Severity level, string text)
    {
        // Frequent disconnects are expected.
    }

    private sealed class Cutter(CuttingClient client, IConnectionOwner owner) : IConnectionOwner
    {
        public void OnConnected(Connection connection) => owner.OnConnected(connection);

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int used = 0;
            while (TypedFrames.Next(bytes[used..], out _) is { IsEmpty: false } frame)
            {
                int length = 4 + frame.Length;
                owner.OnBytes(connection, bytes.Slice(used, length));
                used += length;
                if (!client._random.Chance(client.CutProbability))
                    continue;
                client.CutCount++;
                connection.Abort();
                owner.OnClosed(connection, CloseReason.Other("cut"));
                return bytes.Length;
            }
            return used;
        }

        public void OnClosed(Connection connection, CloseReason reason) => owner.OnClosed(connection, reason);
    }
}

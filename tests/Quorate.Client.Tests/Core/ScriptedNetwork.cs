namespace Quorate.Client.Tests.Core;

/// <summary>Provides connections without a network. The test acts as the member at the other end.</summary>
internal sealed class ScriptedNetwork : INetwork
{
    /// <summary>Gets the connection attempts, oldest first.</summary>
    public List<ScriptedConnection> Dials { get; } = [];

    public ScriptedConnection Last => Dials[^1];

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var connection = new ScriptedConnection(address) { Owner = owner };
        Dials.Add(connection);
        return connection;
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        throw new NotSupportedException("a client does not listen");
}

internal sealed class ScriptedConnection(string address) : Connection
{
    public string Address { get; } = address;
    public bool IsAborted { get; private set; }
    public override bool Reading { get; set; } = true;

    public override void Flush() { }

    public override void Again() { }

    public override void Close() => IsAborted = true;

    public override void Abort() => IsAborted = true;
}

using System.Globalization;
using Quorate.Protocols.Gossip;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Handles the presence requests of one connection: the client announces itself, and waits for changes to the table of peers or to the
/// members' addresses. None of this enters the log.
/// </summary>
internal sealed class ConnectionPresence(FramedConnection client, string remoteAddress)
{
    private const int MaxQueries = 64;

    private const string NotTracked = "this member does not track presence: use another member";

    private readonly List<(long Id, ulong Table, long Version)> _queries = [];
    private uint _connectedAs;
    private long? _addressQuery;
    private long? _addressesSent;

    /// <summary>Gets the ID under which the client has announced itself, or 0.</summary>
    public ulong PeerId { get; private set; }

    /// <summary>Gets a value indicating whether the client has too much unread output to be sent more.</summary>
    public bool IsFull => !client.AcceptsFrames;

    public TurnMeter Meter => client.Shares.Meter;

    /// <summary>Gets or sets its place in <see cref="PeerWatchers"/>, or null if it does not wait.</summary>
    public LinkedListNode<ConnectionPresence>? Place { get; set; }

    /// <summary>Gets or sets what is called when the client has announced its <see cref="PeerId"/>.</summary>
    public Action? OnAnnounced { get; set; }

    /// <summary>Handles a request. The reader is positioned after the primitive kind.</summary>
    /// <returns><see langword="false"/> if the request cannot be decoded.</returns>
    public bool Handle(long id, ref ByteReader r)
    {
        r.Sized(); // the name
        var operation = (PeerOperation)r.Byte();
        if (operation == PeerOperation.Addresses)
            return r.AtEnd && WatchAddresses(id);
        if (client.Frontend.Cluster.Peers is null)
            client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, NotTracked);
        else if (operation == PeerOperation.Say)
            return Announce(id, ref r);
        else if (operation == PeerOperation.Watch)
            return WatchPeers(id, ref r);
        else
            client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "this member does not support the query: upgrade the member");
        return true;
    }

    private bool WatchAddresses(long id)
    {
        if (_addressQuery is not null)
            client.RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "an address query is already waiting");
        else if (_addressesSent == client.Frontend.Cluster.AddressesVersion)
            _addressQuery = id;
        else
            WriteAddresses(id);
        return true;
    }

    /// <summary>Answers the waiting query for the members' addresses, if there is one.</summary>
    public void SendAddresses()
    {
        if (!client.IsOpen || _addressQuery is not { } id)
            return;
        client.BeginOutput();
        WriteAddresses(id);
        client.FlushOutput();
    }

    private void WriteAddresses(long id)
    {
        _addressQuery = null;
        _addressesSent = client.Frontend.Cluster.AddressesVersion;
        int start = client.BeginReply(id);
        client.Out.Text(client.Frontend.Cluster.ClientAddresses(client.IsSecure));
        client.EndFrame(start);
    }

    private bool Announce(long id, ref ByteReader r)
    {
        ulong peer = r.UInt64();
        uint connection = r.UInt32();
        string name = r.Text();
        string version = r.Text();
        string labels = r.Text();
        byte load = r.Byte();
        if (r.Failed || !r.AtEnd || (PeerId != 0 && PeerId != peer))
            return false;
        PeerId = peer;
        _connectedAs = connection;
        OnAnnounced?.Invoke();
        client.Frontend.Cluster.Peers!.Connect(
            peer,
            connection,
            new PeerProperties(
                PeerKind.Client,
                remoteAddress,
                PeerProperties.Fit(version),
                PeerProperties.Fit(labels),
                load,
                PeerProperties.Fit(name)
            )
        );
        client.EndFrame(client.BeginReply(id));
        return true;
    }

    private bool WatchPeers(long id, ref ByteReader r)
    {
        ulong table = r.UInt64();
        long version = r.Int64();
        if (r.Failed || !r.AtEnd)
            return false;
        if (_queries.Count == MaxQueries)
        {
            client.RefuseFrame(
                ClientFrame.Ask,
                id,
                AnswerCode.Invalid,
                string.Create(CultureInfo.InvariantCulture, $"{MaxQueries} presence queries are already waiting")
            );
            return true;
        }
        _queries.Add((id, table, version));
        if (!SendPeers())
            client.Frontend.PeerWatchers.Add(this);
        return true;
    }

    /// <summary>Answers the waiting queries for the table of peers.</summary>
    /// <returns><see langword="false"/> if some still wait, because nothing has changed or the client is full.</returns>
    public bool SendPeers()
    {
        if (!client.IsOpen)
            return true;
        client.BeginOutput();
        _queries.RemoveAll(asked => !IsFull && TryWritePeers(asked.Id, asked.Table, asked.Version));
        client.FlushOutput();
        return _queries.Count == 0;
    }

    private bool TryWritePeers(long id, ulong table, long version)
    {
        Meter.Spend(Work.Lookup);
        var changes = client.Frontend.PeerWatchers.ChangesSince(table, version);
        if (changes.IsEmpty)
            return false;
        int start = client.BeginReply(id);
        client.Out.Bytes(changes);
        client.EndFrame(start);
        return true;
    }

    public void Close()
    {
        client.Frontend.PeerWatchers.Remove(this);
        if (PeerId != 0)
            client.Frontend.Cluster.Peers?.Disconnect(PeerId, _connectedAs, leaves: client.IsEndingSession);
    }
}

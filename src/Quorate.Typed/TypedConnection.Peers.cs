using Quorate.Protocols.Gossip;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Who is there: what a client says of itself, and asks of the others. Nothing of that is in the log.</summary>
internal sealed partial class TypedConnection
{
    /// <summary>Questions of one client that wait for news.</summary>
    private const int MostAwaited = 64;

    private const string NobodyWatches = "this member does not watch who is there: ask another one";

    private ulong _peer;
    private uint _connectedAs;
    private List<(long Id, ulong Table, long Version)>? _awaited; // most clients never ask
    private long? _addressQuestion, _addressesTold;

    /// <summary>False when it cannot be read. The reader stands behind the kind.</summary>
    private bool AnswerOfPeers(long id, ref ByteReader r)
    {
        r.Sized(); // the name
        var operation = (PeerOperation)r.Byte();
        if (operation == PeerOperation.Addresses) return r.AtEnd && WatchAddresses(id);
        if (_face.Cluster.Peers is null) RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, NobodyWatches);
        else if (operation == PeerOperation.Say) return Say(id, ref r);
        else if (operation == PeerOperation.Watch) return WatchPeers(id, ref r);
        else RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "this member's release does not know that question: upgrade it");
        return true;
    }

    private bool WatchAddresses(long id)
    {
        if (_addressQuestion is not null) RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, "such a question is waiting already");
        else if (_addressesTold == _face.Cluster.AddressesVersion) _addressQuestion = id;
        else WriteAddresses(id);
        return true;
    }

    /// <summary>Answers the waiting question for the members' addresses, if there is one.</summary>
    internal void TellAddresses()
    {
        if (_stage != Stage.Open || _addressQuestion is not { } id) return;
        BeginTurn();
        WriteAddresses(id);
        Flush();
    }

    private void WriteAddresses(long id)
    {
        (_addressQuestion, _addressesTold) = (null, _face.Cluster.AddressesVersion);
        int start = BeginReply(id);
        Out.Text(_face.Cluster.ClientAddresses(IsSecure));
        EndFrame(start);
    }

    private bool Say(long id, ref ByteReader r)
    {
        (ulong peer, uint connection) = (r.UInt64(), r.UInt32());
        string name = r.Text(), version = r.Text(), labels = r.Text();
        byte load = r.Byte();
        if (r.Failed || !r.AtEnd || (_peer != 0 && _peer != peer)) return false;
        (_peer, _connectedAs) = (peer, connection);
        _face.Cluster.Peers!.Connect(peer, connection, new PeerProperties(PeerKind.Client, _connection.RemoteAddress,
            PeerProperties.Fit(version), PeerProperties.Fit(labels), load, PeerProperties.Fit(name)));
        EndFrame(BeginReply(id));
        return true;
    }

    private bool WatchPeers(long id, ref ByteReader r)
    {
        (ulong table, long version) = (r.UInt64(), r.Int64());
        if (r.Failed || !r.AtEnd) return false;
        if (_awaited?.Count == MostAwaited)
        {
            RefuseFrame(ClientFrame.Ask, id, AnswerCode.Invalid, string.Create(s_plain, $"{MostAwaited} such questions wait already"));
            return true;
        }
        (_awaited ??= []).Add((id, table, version));
        if (!TellPeers()) _face.AwaitPeers(this);
        return true;
    }

    /// <summary>Answers the open questions; false: for some there is nothing newer, or the client has enough to read.</summary>
    internal bool TellPeers()
    {
        if (_stage != Stage.Open) return true;
        BeginTurn();
        _awaited!.RemoveAll(asked => !IsFull && TryTell(asked.Id, asked.Table, asked.Version));
        Flush();
        return _awaited.Count == 0;
    }

    private bool TryTell(long id, ulong table, long version)
    {
        int start = BeginReply(id);
        bool isNews = _face.Cluster.Peers!.TryWrite(table, version, Out);
        if (isNews) EndFrame(start);
        else Out.Length = start;
        return isNews;
    }

    internal bool IsFull => !HasRoom;

    /// <summary>It shows nothing of the log, so it proves nothing of what was told before it.</summary>
    private int BeginReply(long id, AnswerCode code = AnswerCode.Done)
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Reply);
        Out.Int64(id);
        Out.Int64(0);
        Out.Byte((byte)code);
        return start;
    }

    private void LeavePeers()
    {
        if (_awaited is { Count: > 0 }) _face.AwaitsNoPeers(this);
        if (_peer != 0) _face.Cluster.Peers?.Disconnect(_peer, _connectedAs, leaves: _isParting);
    }
}

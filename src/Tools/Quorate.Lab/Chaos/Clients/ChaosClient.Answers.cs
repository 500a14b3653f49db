using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Quorate.Simulation;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>Handles replies and watch events, and passes them to the checkers.</summary>
internal sealed partial class ChaosClient
{
    public override void OnState(ZooKeeperClient client, ClientState state)
    {
        try
        {
            if (state == ClientState.Connected)
                _lastSession = client.Session;
            if (state == ClientState.Expired && _lastSession != 0)
                World.Ephemerals.Ended(_lastSession, World.NextOrder());
            if (state == ClientState.Expired || (_behavior == ClientBehavior.Kazoo && state == ClientState.Disconnected))
                _watches.Forget();
            _lookAgainAt = 0;
            for (int i = 0; i < ChaosWorkload.Locks; i++)
            {
                if (_holds[i].Session == 0)
                    continue;
                if (state == ClientState.Connected && _holds[i].Session == client.Session)
                    World.LockOwners.AssumeHeld(i, Number, client.Session, _holds[i].Token);
                else
                    InvalidateLocks(i, forGood: state is ClientState.Connected or ClientState.Expired or ClientState.Closed);
            }
        }
        catch (BreachException breach)
        {
            World.Tally.RecordViolation(breach);
        }
    }

    public override void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid)
    {
        try
        {
            _watches.Fired(type, Encoding.UTF8.GetString(path), zxid);
        }
        catch (BreachException breach)
        {
            World.Tally.RecordViolation(breach);
        }
    }

    public override void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_pending.Remove(reply.Tag, out var request))
            return;
        bool unknown = reply.Error is ErrorCode.ConnectionLoss or ErrorCode.SessionExpired;
        if (request.Watch)
            _arming.Remove(request.Path);
        World.Tally.RecordReply(
            unknown,
            !unknown && reply.Error is not (ErrorCode.Ok or ErrorCode.BadVersion or ErrorCode.NoNode or ErrorCode.NodeExists)
        );
        try
        {
            if (!unknown)
            {
                _session.Replied(reply.Zxid);
                _watches.Replied(reply.Zxid);
                if (request.Session == client.Session)
                    World.Ephemerals.Proved(request.Session, request.Called);
            }
            HandleReply(request, reply, unknown);
        }
        catch (BreachException breach)
        {
            World.Tally.RecordViolation(breach);
        }
    }

    private void HandleReply(in PendingRequest request, in ClientReply reply, bool unknown)
    {
        switch (request.What)
        {
            case Doing.Write:
                HandleWrite(request, reply, unknown);
                break;
            case Doing.Read or Doing.SyncedRead:
                HandleRead(request, reply);
                break;
            case Doing.Number:
                HandleNumber(request, reply, unknown);
                break;
            case Doing.Find:
                HandleFound(request.Key, reply);
                break;
            case Doing.Raise or Doing.Lower or Doing.LookAtFlag:
                HandleFlag(request, reply, unknown);
                break;
            case Doing.ListFlags:
                if (!reply.Ok)
                    break;
                _watches.Shown(request.Path, true, reply.Stat);
                if (request.Watch)
                    _watches.ArmedChildren(request.Path, reply.Zxid);
                break;
            case Doing.Lock or Doing.Unlock or Doing.LookAtLock:
                HandleLock(request, reply);
                break;
            case Doing.LastLook:
                if (reply.Ok || reply.Error == ErrorCode.NoNode)
                    _watches.Shown(request.Path, reply.Ok, reply.Ok ? reply.Stat : default);
                if (!unknown && _finishing)
                    Done = !_pending.Values.Any(a => a.What == Doing.LastLook);
                break;
        }
    }

    private void HandleWrite(in PendingRequest request, in ClientReply reply, bool unknown)
    {
        var operation = request.Operation!;
        if (unknown)
            World.RegisterHistory.Add(operation);
        // Rejected before it was numbered, so it had no effect.
        if (unknown || reply.Error is not (ErrorCode.Ok or ErrorCode.BadVersion))
            return;
        operation.Output = reply.Ok ? 1 : 0;
        operation.Output2 = reply.Ok ? reply.Stat.Version : 0;
        operation.Returned = World.NextOrder();
        World.RegisterHistory.Add(operation);
        if (!reply.Ok)
            return;
        _lastVersion[request.Key] = reply.Stat.Version;
        _watches.Shown(request.Path, true, reply.Stat);
        _session.Saw(request.Key, reply.Stat.Version, own: true);
    }

    private void HandleRead(in PendingRequest request, in ClientReply reply)
    {
        if (!reply.Ok)
            return;
        _lastVersion[request.Key] = reply.Stat.Version;
        _watches.Shown(request.Path, true, reply.Stat);
        _session.Saw(request.Key, reply.Stat.Version, own: false);
        if (request.Watch)
            _watches.Armed(request.Path, true, reply.Zxid);
        if (request.Operation is not { } operation)
            return;
        operation.Output = reply.Data.Length == 8 ? BinaryPrimitives.ReadInt64LittleEndian(reply.Data) : 0;
        operation.Output2 = reply.Stat.Version;
        operation.Returned = World.NextOrder();
        World.RegisterHistory.Add(operation);
    }

    private void HandleNumber(in PendingRequest request, in ClientReply reply, bool unknown)
    {
        long number = request.Operation!.Key;
        if (reply.Ok)
            World.Once.Acknowledged(number, World.NextOrder());
        else if (!unknown)
            World.Once.Refused(number);
        else if (_behavior == ClientBehavior.Curator)
            _lost.Add((number, request.Key));
    }

    private void HandleFound(int parent, in ClientReply reply)
    {
        _finding = false;
        if (!reply.Ok)
            return; // retry on the next connection
        var found = new HashSet<long>();
        foreach (string name in reply.Names())
            found.Add(NumberIn(name).Number);
        foreach (var (number, where) in _lost.ToArray())
        {
            if (where != parent)
                continue;
            _lost.Remove((number, where));
            if (found.Contains(number))
                World.Once.Acknowledged(number, World.NextOrder());
            else
            {
                World.Once.AskedAgain(number);
                CreateSequential(number, parent);
            }
        }
    }

    /// <summary>Parses the name of a sequential node, n-NUMBER.PLACE.</summary>
    public static (long Number, long Place) NumberIn(string name)
    {
        int dot = name.IndexOf('.', StringComparison.Ordinal);
        return (
            long.Parse(name.AsSpan(2, dot - 2), CultureInfo.InvariantCulture),
            long.Parse(name.AsSpan(dot + 1), CultureInfo.InvariantCulture)
        );
    }

    private void HandleFlag(in PendingRequest request, in ClientReply reply, bool unknown)
    {
        var operation = request.Operation!;
        if (unknown)
        {
            World.FlagHistory.Add(operation);
            return;
        }
        if (reply.Error is not (ErrorCode.Ok or ErrorCode.NoNode or ErrorCode.NodeExists))
            return;
        operation.Output = reply.Ok ? 1 : 0;
        operation.Returned = World.NextOrder();
        World.FlagHistory.Add(operation);
        if (request.What != Doing.LookAtFlag)
            return;
        _watches.Shown(request.Path, reply.Ok, reply.Ok ? reply.Stat : default);
        if (request.Watch)
            _watches.Armed(request.Path, reply.Ok, reply.Zxid);
    }

    private void HandleLock(in PendingRequest request, in ClientReply reply)
    {
        int number = request.Key;
        if (request.What != Doing.LookAtLock)
            _lockAsked[number] = false;
        if (request.What == Doing.Unlock || !(reply.Ok || (reply.Error == ErrorCode.NoNode && request.What == Doing.LookAtLock)))
            return;
        var stat = reply.Ok ? reply.Stat : default;
        _watches.Shown(request.Path, reply.Ok, stat);
        if (request.Watch)
            _watches.Armed(request.Path, reply.Ok, reply.Zxid);
        if (request.What == Doing.LookAtLock)
        {
            if (reply.Ok)
                World.Ephemerals.SawOwner(request.Path, Number, stat.EphemeralOwner, request.Operation!.Called);
            else
                World.Ephemerals.SawNone(request.Path, Number, request.Operation!.Called, World.NextOrder());
        }
        // The client owns the lock: it just created the node, or the reply to an earlier create was lost.
        if (!reply.Ok || stat.EphemeralOwner != Client.Session || _holds[number].Session != 0 || _lockAsked[number])
            return;
        _holds[number] = (Client.Session, stat.Czxid);
        World.Ephemerals.Made(request.Path, Client.Session, World.NextOrder());
        World.LockOwners.AssumeHeld(number, Number, Client.Session, stat.Czxid);
    }
}

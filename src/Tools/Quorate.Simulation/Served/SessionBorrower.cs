using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Served;

/// <summary>
/// A machine that attaches to another client's active session with its password (sessions.md §5), writes briefly, and disconnects without
/// closing it. Each attachment displaces the previous one. Its numbered nodes count as the session owner's: requests of the old attachment
/// take effect before those of the new one, or never (ClientOrder).
/// </summary>
internal sealed class SessionBorrower(ServedWorld world, SimClock clock, ulong seed) : IClientListener
{
    private readonly ZooKeeperTurns _turns = new(world.Fabric, clock);
    private readonly SortedDictionary<long, Operation> _asked = [];
    private Prng _prng = new(seed);
    private int _left,
        _incarnations,
        _owner;
    private long _tag;

    /// <summary>Attaches to the session of a client. Returns false if that client is not connected.</summary>
    public bool Borrow(SimClient owner)
    {
        var from = owner.Client;
        if (from is not { State: ClientState.Connected, Session: not 0 })
            return false;
        LetGo();
        _owner = owner.Number;
        _incarnations++;
        _left = 1 + (int)_prng.Below(12);
        var client = new ZooKeeperClient(
            _turns.Network,
            new ClientOptions
            {
                Servers = world.ClientAddresses,
                SessionTimeoutMillis = world.Plan.SessionMillis,
                Seed = _prng.Next(),
                LongestPauseMillis = 200,
                ConnectMillis = 700,
                NewSessionAfterExpiry = false,
            },
            this
        );
        _turns.Client = client;
        client.Start(_turns.Now, from.Session, from.Password);
        _turns.WakeSoon();
        int life = _incarnations;
        world.Schedule.After(100_000 + _prng.Below(900_000), () =>
        {
            if (_incarnations == life)
                LetGo();
        });
        return true;
    }

    public void LetGo()
    {
        if (_turns.Client is null)
            return;
        _turns.Client.Abandon();
        _turns.Network.Collect();
    }

    public void OnState(ZooKeeperClient client, ClientState state)
    {
        if (world.Trace.Verbose)
            Log($"is {state}, session 0x{client.Session:x} at {client.Server}");
        if (state == ClientState.Connected)
            Write(client);
    }

    // Watches belong to the owner's connection, and this client sets none.
    public void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid) =>
        throw new BreachException("EventOnce", "a client that attached to another client's session received an event without a watch");

    public void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_asked.Remove(reply.Tag, out var operation))
            return;
        bool unknown = reply.Error is ErrorCode.ConnectionLoss or ErrorCode.SessionExpired;
        if (reply.Op == OpCode.SetData)
            TakeWrite(operation, reply, unknown);
        else if (reply.Ok)
            world.Once.Acknowledged(operation.Key, world.NextOrder());
        else if (!unknown)
            world.Once.Refused(operation.Key);
        if (!unknown)
            Write(client); // a request made while disconnected would be sent after the owner's later requests
    }

    private void Write(ZooKeeperClient client)
    {
        for (int n = 1 + (int)_prng.Below(3); n > 0 && _left > 0 && client.State == ClientState.Connected; n--, _left--)
        {
            if (_prng.Chance(0.5))
                SetRegister(client);
            else
                CreateNumbered(client);
        }
        _turns.WakeSoon();
    }

    private void Log(string what) => world.Trace.Line(world.Schedule.NowMicros, $"b{_owner}", what);

    private void SetRegister(ZooKeeperClient client)
    {
        int node = (int)_prng.Below(ServedPlan.Registers);
        long value = world.NextValue();
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        _asked.Add(
            ++_tag,
            new Operation
            {
                Client = 1_000 + _incarnations,
                Key = node,
                Kind = VersionedModel.Write,
                Input = value,
                Input2 = -1,
                Called = world.NextOrder(),
            }
        );
        client.SetData(Encoding.UTF8.GetBytes("/r" + node.ToString(CultureInfo.InvariantCulture)), bytes, -1, _tag);
    }

    private void CreateNumbered(ZooKeeperClient client)
    {
        long number = world.NextValue();
        world.Once.Asked(number, _owner);
        if (world.Trace.Verbose)
            Log($"asks for number {number}");
        _asked.Add(
            ++_tag,
            new Operation
            {
                Client = _owner,
                Key = number,
                Kind = 0,
                Called = 0,
            }
        );
        client.Create(SimClient.NameOf(number), default, 2, _tag);
    }

    private void TakeWrite(Operation operation, in ClientReply reply, bool unknown)
    {
        if (!unknown && !reply.Ok)
            return; // refused before it was ordered, so it had no effect
        if (reply.Ok)
            (operation.Output, operation.Output2, operation.Returned) = (1, reply.Stat.Version, world.NextOrder());
        world.Record(operation);
    }
}

using Quorate.Simulation;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Fencing;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>
/// Simulates four members whose frames pass through a filter. Its traffic makes them send every kind of frame: bootstrap, sessions that
/// move, writes, fences, groups, snapshots for a member that was down, and a partition that is lost from memory.
/// </summary>
internal sealed class DamagedCluster : IMemberWorld
{
    private static readonly byte[] s_map = "data"u8.ToArray();
    private readonly List<SimMember> _members = [];
    private readonly Dictionary<int, DigestChecker> _digests = [];
    private readonly ulong _seed;

    public DamagedCluster(string protocol, ulong seed)
    {
        (Protocol, _seed) = (protocol, seed);
        Fabric = new SimFabric(Schedule, seed, new Simulation.Trace(null)) { Protocol = protocol };
        Keys = protocol == "pbft" ? new ServedKeys(seed, Schedule) : null;
        for (int i = 1; i <= 4; i++)
        {
            var member = new SimMember(this, i, NewClock(), new SimDisk(seed + (ulong)i), seed * 10 + (ulong)i);
            member.FrameFilter = (from, kind, body) => Filter?.Invoke(new PeerFrame(MemberAt(from), member, kind, body.ToArray()));
            _members.Add(member);
        }
        Keys?.Give(_members);
    }

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public string Protocol { get; }
    public ServedKeys? Keys { get; }
    public long SnapshotBytes => 8 * 1024;
    public long TrailingBytes => 0;
    public IReadOnlyList<SimMember> Members => _members;

    public List<ScriptedCaller> Clients { get; } = [];

    /// <summary>Gets or sets the function that returns another body for a frame, or null to leave it as it is.</summary>
    public Func<PeerFrame, byte[]?>? Filter { get; set; }

    /// <summary>
    /// Gets or sets the one member that may fail, because requests that it never made are sent in its name. It relies on the leader to
    /// order its requests as they are, just as it relies on the messages of its protocol. The members that receive them must not fail.
    /// The same applies to its journal position: if that is overstated, its directory counts as an older copy at its next start.
    /// </summary>
    public SimMember? Impersonated { get; set; }

    /// <summary>Gets the number of acknowledged writes.</summary>
    public int Writes { get; private set; }

    private List<string> Servers => _members.ConvertAll(static m => m.ClientAddress);

    public void Start() => _members.ForEach(static member => member.Start());

    /// <summary>Creates groups where the protocol has them, and starts the clients.</summary>
    public void BeginTraffic(string groupProtocol)
    {
        RunUntil(() => _members.TrueForAll(static m => m.Member.Serving));
        List<int> partitions = [0];
        if (Protocol is not ("totem" or "pbft"))
        {
            var founder = new GroupOperator(Fabric, Servers, NewClock());
            founder.Create("shop", groupProtocol, 1, replicas: 3);
            founder.Create("cache", "raft", 1, replicas: 2, GroupRow.Memory);
            RunUntil(() => _members[0].Member.Groups!.Catalog.Groups is [{ State: GroupState.Listed }, { State: GroupState.Listed }]);
            partitions.Add(_members[0].Member.Groups!.Catalog.Groups.First(static g => g.Name == "shop").Partitions[0].Number);
            SendFences(new FenceClient(Fabric, Servers, NewClock(), _seed), 1);
        }
        for (int i = 0; i < 4; i++)
        {
            var caller = new ScriptedCaller(Fabric, Servers, NewClock(), "fuzz", _seed + (ulong)i);
            Clients.Add(caller);
            caller.Run(Write(caller, partitions[i % partitions.Count]));
        }
        RunUntil(() => Writes > 20);
    }

    /// <summary>Stops each member for a second, so that sessions move, snapshots are sent and the in-memory group is lost.</summary>
    public void RestartEach()
    {
        foreach (var member in _members)
        {
            if (!member.Alive)
                continue;
            member.Kill();
            Run(1_000_000);
            member.Start();
            Run(700_000);
        }
    }

    /// <summary>Runs the cluster in short steps, each of which must cost little memory and processor time.</summary>
    public void Run(long micros)
    {
        for (long end = Schedule.NowMicros + micros; Schedule.NowMicros < end; )
        {
            long until = Schedule.NowMicros + 50_000;
            FuzzCluster.Bounded($"seed {_seed} at {until} us", () =>
            {
                for (bool isBusy = true; isBusy; )
                    isBusy = Step(until);
            });
        }
    }

    public void RunUntil(Func<bool> isReached)
    {
        for (long deadline = Schedule.NowMicros + 60_000_000; !isReached(); Run(50_000))
            Assert.True(Schedule.NowMicros < deadline, $"seed {_seed}: the cluster makes no progress");
    }

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) =>
        _members.ConvertAll(static m => (new ReplicaId((byte)m.Number), m.PeerAddress));

    public DigestChecker DigestsOf(int partition) =>
        _digests.TryGetValue(partition, out var digests) ? digests : _digests[partition] = new DigestChecker();

    public void OnLogged(SimMember member, Severity level, string text)
    {
        // What the members log about damaged frames is not checked.
    }

    public void OnTurn(SimMember member)
    {
        // Each member compares its state with the others' when it applies an entry.
    }

    /// <summary>A member stops if the log has requests of a later run than its own, because its data must then be an older copy.</summary>
    public void OnStopped(SimMember member)
    {
        Assert.True(member == Impersonated, $"seed {_seed}: member {member.Number} stopped: {member.Member.ForcedStop}");
        member.Kill();
    }

    /// <summary>The misquoted member may also fail in a group's partition, which it then closes. It is restarted, as in the root.</summary>
    public void OnBroken(SimMember member, int partition, Exception broken)
    {
        Assert.True(member == Impersonated, $"seed {_seed}: member {member.Number} closed partition {partition}: {broken}");
        Schedule.After(1, () =>
        {
            if (!member.Alive)
                return;
            member.Kill();
            member.Start();
        });
    }

    private bool Step(long until)
    {
        try
        {
            return Schedule.Step(until);
        }
        catch (Exception e) when (e is not (BreachException or Xunit.Sdk.XunitException) && Impersonated is { IsWorking: true } failed)
        {
            failed.Kill();
            failed.Start();
            return true;
        }
    }

    private SimMember MemberAt(string address) => _members.First(m => m.PeerAddress.Split(':')[0] == address.Split(':')[0]);

    private static SimClock NewClock() => new(1_000_000, 0, 1_700_000_000_000);

    private IEnumerable<Step> Write(ScriptedCaller caller, int partition)
    {
        for (long i = 0; ; i++)
        {
            var result = caller.Change(partition, s_map, new MapChange(DataAction.Set, MapChange.KeyOf(i % 8), new byte[300]));
            yield return result.IsOver;
            if (result.IsDone)
                Writes++;
            yield return caller.Pause(30_000);
        }
    }

    /// <summary>Each new token must be confirmed with the lock's partition.</summary>
    private void SendFences(FenceClient client, long token)
    {
        client.Send(0, FenceUse.Mark, new SimLock(PrimitiveKind.Lock, token % 2 == 0 ? "shop" : "cache", "night"), token, (_, _) => { });
        Schedule.After(100_000, () => SendFences(client, token + 1));
    }
}

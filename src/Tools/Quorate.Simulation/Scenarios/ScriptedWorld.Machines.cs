using System.Globalization;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed;
using Quorate.Storage;

namespace Quorate.Simulation.Scenarios;

/// <summary>Commands that start, stop, pause and restart members and clients.</summary>
internal sealed partial class ScriptedWorld
{
    private readonly DiskCommands _disks = new();
    private Runtime.Sessions.SessionOptions _sessionOptions = new();

    private readonly SortedDictionary<int, SimMember> _members = [];
    private readonly SortedDictionary<int, IReadOnlyList<(ReplicaId Id, string Address)>> _listed = [];
    private readonly SortedDictionary<int, List<string>> _told = [];
    private readonly SortedDictionary<int, int> _longest = [];
    private readonly SortedDictionary<string, IScriptedClient> _clients = new(StringComparer.Ordinal);

    private bool RunMachineCommand(string verb, CommandTokens tokens)
    {
        switch (verb)
        {
            case "cluster":
                Cluster(tokens);
                return true;
            case "join":
                Join(tokens.Next("a member"));
                return true;
            case "client":
                AddClient(tokens);
                return true;
            case "typed":
                AddTypedClient(tokens);
                return true;
            case "longest":
                _longest[MemberOf(tokens.Next("a member")).Number] = (int)(tokens.Micros() / 1_000);
                return true;
            case "start":
                Start(MemberOf(tokens.Next("a member")), tokens);
                return true;
            case "kill" or "power" or "stop":
                foreach (string name in tokens.Rest())
                    End(verb, MemberOf(name));
                Settles();
                return true;
            case "copy":
                foreach (string name in tokens.Rest())
                    _copies[name] = MemberOf(name).Disk.Copy(_seeds.Next());
                return true;
            case "restore":
                Restore(tokens.Rest());
                return true;
            case "recover":
                Recover(MemberOf(tokens.Next("a member")));
                return true;
            case "wipe":
                Wipe(MemberOf(tokens.Next("a member")));
                return true;
            case "pause":
                Pause(tokens);
                return true;
            case "sleep":
                ClientOf(tokens.Next("a client")).SleepFor(tokens.Micros());
                return true;
            default:
                return false;
        }
    }

    /// <summary><c>cluster 3 leader=n1 protocol=pbft seed=7</c> starts the members and waits until all of them serve.</summary>
    private void Cluster(CommandTokens tokens)
    {
        if (tokens.Setting("seed") is { } seed)
            _seeds = new Prng(ulong.Parse(seed, CultureInfo.InvariantCulture));
        if (tokens.Setting("snapshot") is { } snapshot)
            SnapshotBytes = CommandTokens.BytesOf(snapshot);
        if (tokens.Setting("trailing") is { } trailing)
            TrailingBytes = CommandTokens.BytesOf(trailing);
        if (tokens.Setting("disklag") is { } lag)
            _sessionOptions = new() { MaxDiskLagMicros = CommandTokens.MicrosOf(lag) };
        if (tokens.Setting("level") is { } level)
            Level = Enum.Parse<StorageLevel>(level, ignoreCase: true);
        if (tokens.Setting("protocol") is { } protocol)
            Protocol = Fabric.Protocol = protocol;
        if (Protocol == "pbft")
            Keys = new ServedKeys(_seeds.Next(), Schedule);
        int members = int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture);
        for (int i = 1; i <= members; i++)
            AddMember(i);
        IReadOnlyList<(ReplicaId Id, string Address)> listed =
        [
            .. _members.Values.Select(m => (new ReplicaId((byte)m.Number), m.PeerAddress)),
        ];
        for (int i = 1; i <= members; i++)
            _listed[i] = listed;
        Keys?.Give([.. _members.Values]);
        if (tokens.Take("down"))
            return;
        int before = Said.Count;
        foreach (var member in _members.Values)
            Start(member);
        Until(tokens, () => Unsettled([]));
        if (tokens.Setting("leader") is { } leader)
            Transfer(leader);
        Until(tokens, () => Unsettled([]));
        Said.RemoveRange(before, Said.Count - before);
        Print(_members.Values.Any(Leads) ? $"{NameOf(Leader())} leads" : $"{members} members serve");
    }

    private SimMember AddMember(int number)
    {
        var clock = new SimClock(_seeds.Below(1L << 40), 0, 1_700_000_000_000);
        var member = new SimMember(this, number, clock, NewDisk(), _seeds.Next()) { TurnWork = 32 * 1024, FrameLimits = _sessionOptions };
        _members.Add(number, member);
        _told.Add(number, []);
        return member;
    }

    private bool RunDiskCommand(string verb, CommandTokens tokens)
    {
        if (verb != "disk")
            return false;
        _disks.Run(MemberOf(tokens.Next("a member")), tokens, Schedule.NowMicros);
        return true;
    }

    private SimDisk NewDisk() => new(_seeds.Next()) { JournalMicros = (100, 100), BackgroundMicros = (1_000, 1_000) };

    /// <summary>Starts an empty member whose member list contains the cluster and itself.</summary>
    private void Join(string name)
    {
        var member = AddMember(CommandTokens.NumberOf(name));
        _listed[member.Number] = [.. _listed[1], (new ReplicaId((byte)member.Number), member.PeerAddress)];
        Start(member);
        Settles();
    }

    /// <summary>
    /// <c>client X n1 n2 timeout=4s session=Y</c> connects a ZooKeeper client, and waits for that unless <c>later</c> is given.
    /// </summary>
    private void AddClient(CommandTokens tokens)
    {
        string name = NewName(tokens);
        var servers = tokens.Rest();
        bool later = servers.Remove("later");
        long begin = _seeds.Below(1L << 40);
        int timeout = (int)(tokens.Setting("timeout") is { } text ? CommandTokens.MicrosOf(text) / 1_000 : 4_000);
        var client = new ScriptedClient(this, name, begin, servers.ConvertAll(s => MemberOf(s).ClientAddress), timeout);
        _clients.Add(name, client);
        client.Begin(tokens.Setting("session") is { } other ? ClientOf(other) as ScriptedClient : null);
        if (!later)
            Until(tokens, () => client.IsConnected ? null : $"{name} is {client.Client.State}");
    }

    /// <summary><c>typed X n1 n2 timeout=4s</c> does the same for the core of Quorate.Client.</summary>
    private void AddTypedClient(CommandTokens tokens)
    {
        string name = NewName(tokens);
        var servers = tokens.Rest();
        bool later = servers.Remove("later");
        int timeout = (int)(tokens.Setting("timeout") is { } text ? CommandTokens.MicrosOf(text) / 1_000 : 4_000);
        var clock = new SimClock(_seeds.Below(1L << 40), 0, 1_700_000_000_000);
        var client = new ScriptedTypedClient(this, name, clock, servers.ConvertAll(s => MemberOf(s).ClientAddress), timeout);
        _clients.Add(name, client);
        if (!later)
            Until(tokens, () => client.IsConnected ? null : $"{name} is not connected");
    }

    private string NewName(CommandTokens tokens)
    {
        string name = tokens.Next("a name");
        bool free = !_clients.ContainsKey(name) && name.Length <= 3 && char.IsAsciiLetterUpper(name[0]);
        return free
            ? name
            : throw new ScenarioException($"invalid client name '{name}'; use an unused, capitalized name of 1 to 3 characters");
    }

    /// <summary>Starts a member. With <c>cut=40</c>, the power fails at the 40th disk operation of its recovery.</summary>
    private void Start(SimMember member, CommandTokens? tokens = null)
    {
        RequireDown(member);
        if (tokens?.Take("unlisted") == true)
            _listed[member.Number] = [(new ReplicaId((byte)member.Number), "")];
        member.Clock.Restart(_seeds.Below(1L << 40));
        if (tokens?.Setting("cut") is { } cut)
            member.Disk.CrashAfter(long.Parse(cut, CultureInfo.InvariantCulture));
        try
        {
            member.Start();
            member.Disk.CrashAfter(long.MaxValue);
            if (tokens is not null)
                Settles();
        }
        catch (SimCrash)
        {
            Print($"{NameOf(member)} loses power in the middle of its start");
            member.LosePower();
        }
        catch (Exception refused) when (refused is StorageRefusal or DiskException)
        {
            Print($"{NameOf(member)} does not start: {TranscriptFormatter.Plain(refused.Message)}");
            _told[member.Number].Add("does not start: " + refused.Message);
            member.Kill();
        }
    }

    private void End(string verb, SimMember member)
    {
        // A machine can lose power even after its process has ended.
        if (verb == "stop")
            Stop(member);
        else if (verb == "power")
            member.LosePower();
        else
            member.Kill();
    }

    /// <summary>Stops a member as SIGTERM does: it hands over, disconnects and writes a final empty batch (storage.md §1.6).</summary>
    private void Stop(SimMember member)
    {
        long deadline = Schedule.NowMicros + 4_000_000;
        member.Member.Retire();
        member.WakeAt(Schedule.NowMicros + 1);
        while (!member.Member.Retired && Schedule.NowMicros < deadline)
            Run(1_000);
        member.Member.BeginClose();
        member.WakeAt(Schedule.NowMicros + 1);
        deadline = Schedule.NowMicros + 1_000_000;
        while (!member.Member.Closed && Schedule.NowMicros < deadline)
            Run(1_000);
        Print($"{NameOf(member)} {(member.Member.Closed ? "stops" : "is stopped in the middle")}");
        member.Kill();
    }

    private void Wipe(SimMember member)
    {
        RequireDown(member);
        member.Disk = NewDisk();
    }

    private static void RequireDown(SimMember member)
    {
        if (member.Alive)
            throw new ScenarioException($"{NameOf(member)} is running; stop it first");
    }

    private void Pause(CommandTokens tokens)
    {
        var names = tokens.Rest();
        long micros = CommandTokens.MicrosOf(names[^1]);
        foreach (string name in names[..^1])
        {
            if (_clients.TryGetValue(name, out var client))
                client.PauseFor(micros);
            else
                MemberOf(name).PausedUntil = Schedule.NowMicros + micros;
        }
    }

    public void Settles() => Run(SettleMicros);

    // ---- Names

    public static string NameOf(SimMember member) => string.Create(CultureInfo.InvariantCulture, $"n{member.Number}");

    /// <summary>Returns the name of the member with this client address.</summary>
    public string NameAt(string address) =>
        _members.Values.Where(m => m.ClientAddress == address).Select(NameOf).FirstOrDefault() ?? address;

    /// <summary>Returns the name of the client that owns a session.</summary>
    public string OwnerOf(long session) =>
        _clients.Values.Where(c => c.Sessions.Contains(session)).Select(c => c.Name).LastOrDefault() ?? "nobody";

    public SimMember MemberOf(string name) =>
        _members.TryGetValue(CommandTokens.NumberOf(name), out var member)
            ? member
            : throw new ScenarioException($"there is no member {name}");

    public IScriptedClient ClientOf(string name) =>
        _clients.TryGetValue(name, out var client) ? client : throw new ScenarioException($"there is no client {name}");

    private int MachineOf(string name) => _clients.TryGetValue(name, out var client) ? client.Machine : MemberOf(name).Network.Number;
}

using System.Globalization;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.Simulation.Served;

/// <summary>
/// A machine with many clients, each with a session and a watch that it renews after every event. They exist to create large numbers of
/// sessions, keep-alives, watches and simultaneous reconnects.
/// </summary>
internal sealed class Crowd : ClientTurns
{
    private const long GetTag = 1,
        SyncTag = 2,
        LookTag = 3;
    private readonly ServedWorld _world;
    private readonly List<Member> _clients = [];
    private bool _finishing;

    public Crowd(ServedWorld world, SimClock clock, int count)
        : base(world.Fabric, clock)
    {
        _world = world;
        for (int i = 0; i < count; i++)
            _clients.Add(new Member(this, i));
        foreach (var client in _clients)
            client.Client.Start(Now);
        WakeSoon();
    }

    /// <summary>
    /// Whether all clients are watching again and have received a reply since healing. The reply matters because a client notices a
    /// member's power failure only when it sends a request.
    /// </summary>
    public bool Calm => _clients.TrueForAll(c => c.Watching && c.HasLooked);

    /// <summary>Makes each client do a final read after a sync.</summary>
    public void Finish()
    {
        _finishing = true;
        foreach (var client in _clients)
            client.Look();
    }

    public void Check()
    {
        foreach (var client in _clients)
            client.Check();
    }

    /// <summary>Ends all sessions. If the machine fails instead of closing them, they expire together.</summary>
    public void Leave(bool fails)
    {
        if (fails)
        {
            _clients.Clear();
            Network.Kill();
        }
        foreach (var client in _clients)
            client.Client.Close();
        WakeSoon();
    }

    // Many clients share each turn, so turns are less frequent.
    protected override long MinPauseMicros => 3_000;

    protected override long Poll(Instant now)
    {
        long wake = Instant.Never;
        foreach (var client in _clients)
        {
            client.Client.Poll(now);
            wake = Math.Min(wake, client.Client.NextWake);
        }
        return wake;
    }

    /// <summary>One client of the crowd.</summary>
    private sealed class Member : IClientListener
    {
        private readonly Crowd _crowd;
        private readonly int _number,
            _register;
        private readonly byte[] _path;
        private readonly SessionChecker _checker;
        private bool _arming;

        public Member(Crowd crowd, int number)
        {
            var world = crowd._world;
            _crowd = crowd;
            _number = number;
            _register = number % ServedPlan.Registers;
            _path = Encoding.UTF8.GetBytes("/r" + _register.ToString(CultureInfo.InvariantCulture));
            _checker = new SessionChecker(10_000 + number, ServedPlan.Registers);
            Client = new ZooKeeperClient(
                crowd.Network,
                new ClientOptions
                {
                    Servers = world.ClientAddresses,
                    SessionTimeoutMillis = world.Plan.SessionMillis * 2,
                    Seed = world.NextSeed(),
                    LongestPauseMillis = 400,
                    ConnectMillis = 1_500,
                },
                this
            );
        }

        public ZooKeeperClient Client { get; }

        /// <summary>Whether the final read has completed on the current connection.</summary>
        public bool HasLooked { get; private set; }

        public bool Watching => Client.State == ClientState.Connected && _checker.IsArmed(_register);

        public void OnState(ZooKeeperClient client, ClientState state)
        {
            if (_crowd._world.Trace.Verbose)
                Log($"is {state}, session 0x{client.Session:x} at {client.Server}, last zxid 0x{client.LastZxid:x}");
            if (state == ClientState.Expired)
            {
                _arming = false;
                _checker.Expired();
            }
            HasLooked = false;
            if (state == ClientState.Connected)
            {
                Arm();
                Look();
            }
        }

        public void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid)
        {
            if (_crowd._world.Trace.Verbose)
                Log($"event {type}");
            _checker.Fired(_register);
            Arm();
        }

        public void OnReply(ZooKeeperClient client, in ClientReply reply)
        {
            if (_crowd._world.Trace.Verbose)
                Log(
                    $"reply: error {reply.Error}, zxid 0x{reply.Zxid:x}, version {(reply.Ok && reply.Tag == GetTag ? reply.Stat.Version : -1)}"
                );
            if (reply.Tag is not (GetTag or LookTag))
                return; // replies to sync and close have no stat
            if (reply.Tag == GetTag)
                _arming = false;
            if (reply.Ok)
            {
                _checker.Replied(reply.Zxid);
                _checker.Saw(_register, reply.Stat.Version, own: false);
                if (reply.Tag == GetTag)
                    _checker.Armed(_register, reply.Stat.Version);
                else
                    HasLooked = true;
            }
            else if (client.State == ClientState.Connected)
                Arm();
        }

        public void Look()
        {
            if (!_crowd._finishing || Client.State != ClientState.Connected)
                return;
            Client.Sync(_path, SyncTag);
            Client.GetData(_path, watch: false, LookTag);
            _crowd.WakeAt(_crowd._world.Schedule.NowMicros + 10);
        }

        public void Check()
        {
            if (Client.ProtocolErrors > 0)
                throw new BreachException(
                    "RepliesFit",
                    $"a client of the crowd received {Client.ProtocolErrors} replies that match no request"
                );
            _checker.Check(_register, _crowd._world.FinalVersion(_register));
        }

        private void Log(string what) => _crowd._world.Trace.Line(_crowd._world.Schedule.NowMicros, $"w{_number}", what);

        private void Arm()
        {
            if (_arming || _checker.IsArmed(_register) || Client.State != ClientState.Connected)
                return;
            _arming = true;
            Client.GetData(_path, watch: true, GetTag);
            _crowd.WakeAt(_crowd._world.Schedule.NowMicros + 10);
        }
    }
}

using System.Globalization;
using Quorate.Lab.Chaos.Clients;
using Quorate.Lab.Chaos.Proxy;

namespace Quorate.Lab.Chaos;

/// <summary>
/// Injects network and client faults from its own thread. Stalled bytes are delivered only within a third of the session timeout; a longer
/// stall cuts the connection. A client measures its session from the receipt of a reply, so a later reply would make it overestimate its
/// session.
/// </summary>
internal sealed class NetworkFaultInjector(Proxies proxies, ChaosWorkload clients, ChaosStatistics statistics, ulong seed) : IDisposable
{
    private const int HeldMillis = ChaosWorkload.SessionMillis / 4;
    private const int LagMicros = 100_000;
    private readonly Lock _lock = new();
    private readonly ManualResetEventSlim _mayInject = new(true);
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Thread> _threads = [];
    private Prng _prng = new(seed);

    public void Start() => Begin("network faults", Run);

    /// <summary>Heals all links, and injects no faults until <see cref="Resume"/>.</summary>
    public void Calm()
    {
        _mayInject.Reset();
        lock (_lock)
            proxies.Post(links => links.Heal());
    }

    public void Resume() => _mayInject.Set();

    /// <summary>Delays everything that the other members send to one, until the next <see cref="Calm"/>. Call that method first.</summary>
    public void Lag(int member)
    {
        statistics.RecordFault("a lagging follower");
        proxies.Post(links =>
        {
            for (int other = 1; other <= links.Members; other++)
                links.Delay(other, member + 1, LagMicros);
        });
    }

    public void Dispose()
    {
        _ending.Cancel();
        while (NextAlive() is { } thread)
            thread.Join(); // the main thread may start others until it exits
        _ending.Dispose();
        _mayInject.Dispose();
    }

    private void Run()
    {
        try
        {
            while (!_ending.IsCancellationRequested)
            {
                _mayInject.Wait(_ending.Token);
                Wait(_prng.Between(150, 900));
                int lasts;
                lock (_lock)
                {
                    if (!_mayInject.IsSet)
                        continue;
                    lasts = Inject();
                }
                if (lasts == 0)
                    continue;
                for (long until = Environment.TickCount64 + lasts; Environment.TickCount64 < until && _mayInject.IsSet; )
                    Wait(20);
                lock (_lock)
                    if (_mayInject.IsSet) // otherwise Calm has healed the links, and a member may be lagging on purpose
                        proxies.Post(links => links.Heal());
            }
        }
        catch (OperationCanceledException)
        {
            proxies.Post(links => links.Heal());
        }
    }

    private void Wait(long millis)
    {
        if (_ending.Token.WaitHandle.WaitOne((int)millis))
            throw new OperationCanceledException();
    }

    /// <summary>Injects a random fault, and returns its duration in milliseconds, or 0 if it is instantaneous.</summary>
    private int Inject()
    {
        int members = proxies.Links.Members;
        int one = 1 + (int)_prng.Below(members);
        int other = 1 + (int)_prng.Below(members - 1);
        if (other >= one)
            other++;
        switch (_prng.Below(11))
        {
            case 0:
                return Cut("members' connections cut", one, other);
            case 1:
                return Cut("a member's client connections cut", 0, one);
            case 2:
                return Slow("a slow link between members", one, other);
            case 3:
                return Slow("a slow link to a member's clients", 0, one);
            case 4:
                return Hold("a link between members stalled in one direction", one, other);
            case 5:
                return Hold("a link between members stalled in both directions", one, other, both: true);
            case 6:
                return _prng.Chance(0.5) ? Hold("client requests stalled", 0, one) : Hold("client replies stalled", one, 0);
            case 7:
                return Isolate(one);
            case 8:
                statistics.RecordFault("a client's connection dropped");
                clients.Post(() => clients.Any()?.Client.Drop());
                return 0;
            case 9:
                statistics.RecordFault("a client abandoned and replaced");
                clients.Post(() =>
                {
                    clients.Any()?.Abandon();
                    clients.AddClient();
                });
                return 0;
            default:
                return Flap(one, other);
        }
    }

    private int Cut(string what, int one, int other)
    {
        statistics.RecordFault(what);
        proxies.Cut(one, other);
        return 0;
    }

    private int Slow(string what, int one, int other)
    {
        statistics.RecordFault(what);
        long there = _prng.Between(1_000, 60_000);
        long back = _prng.Between(1_000, 60_000);
        proxies.Post(links =>
        {
            links.Delay(one, other, there);
            links.Delay(other, one, back);
        });
        return (int)_prng.Between(200, 1_500);
    }

    private int Hold(string what, int one, int other, bool both = false)
    {
        statistics.RecordFault(what);
        int millis = (int)_prng.Between(50, 2_500);
        proxies.Post(links => HoldNow(links, one, other, millis, both));
        if (millis <= HeldMillis)
            return millis;
        Later(millis, () => proxies.Cut(one, other));
        return millis + 20;
    }

    private void HoldNow(LinkTable links, int one, int other, int millis, bool both)
    {
        // A link that will be cut stays stalled until then.
        long until = proxies.Now + ((millis + (millis > HeldMillis ? 200 : 0)) * 1_000L);
        links.Stall(one, other, until);
        if (both)
            links.Stall(other, one, until);
    }

    /// <summary>Partitions a member and its clients from the other members.</summary>
    private int Isolate(int member)
    {
        statistics.RecordFault("a member with its clients cut off from the others");
        int millis = (int)_prng.Between(100, 3_000);
        int members = proxies.Links.Members;
        proxies.Post(links =>
        {
            for (int other = 1; other <= members; other++)
                if (other != member)
                    HoldNow(links, member, other, millis, both: true);
        });
        if (millis <= HeldMillis)
            return millis;
        Later(millis, () =>
        {
            for (int other = 1; other <= members; other++)
                if (other != member)
                    proxies.Cut(member, other);
        });
        return millis + 20;
    }

    private int Flap(int one, int other)
    {
        statistics.RecordFault("a flapping link between members");
        for (int i = 1; i <= 5; i++)
            Later(i * 60, () => proxies.Cut(one, other));
        return 320;
    }

    private void Later(int millis, Action action) =>
        Begin("network fault in " + millis.ToString(CultureInfo.InvariantCulture) + " ms", () =>
        {
            if (!_ending.Token.WaitHandle.WaitOne(millis))
                action();
        });

    private Thread? NextAlive()
    {
        lock (_threads)
            return _threads.Find(t => t.IsAlive);
    }

    private void Begin(string name, Action work)
    {
        var thread = new Thread(() => work()) { IsBackground = true, Name = name };
        lock (_threads)
        {
            _threads.RemoveAll(t => !t.IsAlive);
            _threads.Add(thread);
            thread.Start();
        }
    }
}

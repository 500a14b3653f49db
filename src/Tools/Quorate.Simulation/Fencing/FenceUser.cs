using Quorate.Wire;

namespace Quorate.Simulation.Fencing;

/// <summary>Takes random locks and sends requests to random partitions with its own tokens, old ones and made-up ones.</summary>
internal sealed class FenceUser(
    FenceCluster cluster,
    FenceChecker checker,
    IReadOnlyList<SimLock> locks,
    List<FenceClient.Grant> issued,
    ulong seed
)
{
    /// <summary>
    /// Leads to the next epoch, and past all of its versions. With the token of a lock in a group, a bare name would mean that lock.
    /// </summary>
    private const long FarAbove = (1L << 32) + (1 << 24);

    private Prng _prng = new(seed);
    private FenceClient.Grant? _grant;
    private int _requestsLeft,
        _open;

    public FenceClient Client { get; } = cluster.NewClient();

    /// <summary>Gets the number of requests that passed under this user's own grants.</summary>
    public int Passed { get; private set; }

    /// <summary>Gets or sets a value indicating whether the user also sends tokens of other grants.</summary>
    public bool SendsOtherTokens { get; set; } = true;

    /// <summary>Takes the next step. At most two requests are open at a time.</summary>
    public void Act()
    {
        if (_grant is null or { IsOver: true })
        {
            var wanted = Any(locks);
            _grant = Client.Acquire(wanted, cluster.PartitionOf(wanted));
            _requestsLeft = (int)_prng.Between(1, 6);
            return;
        }
        if (_open >= 2)
            return;
        if (_grant.IsHeld && _requestsLeft > 0 && _prng.Chance(0.7))
        {
            if (!issued.Contains(_grant))
                issued.Add(_grant);
            _requestsLeft--;
            Send(_grant.Lock, _grant.Token, _grant);
        }
        else if (_grant.IsHeld && _requestsLeft == 0)
        {
            if (_open == 0)
                _grant.Release();
        }
        else if (SendsOtherTokens && issued.Count > 0 && _prng.Chance(0.3))
            SendOther(issued[^(1 + (int)_prng.Below(Math.Min(issued.Count, 12)))]);
    }

    /// <summary>Uses an earlier grant's token, or a token slightly or far above it.</summary>
    private void SendOther(FenceClient.Grant earlier)
    {
        if (_prng.Chance(0.7))
            Send(earlier.Lock, earlier.Token, earlier);
        else
            Send(earlier.Lock, earlier.Token + (_prng.Chance(0.8) ? _prng.Between(1, 20) : FarAbove), null);
    }

    private void Send(SimLock fence, long token, FenceClient.Grant? grant)
    {
        int partition = Any(cluster.Partitions);
        var check = checker.Sent(fence, partition, token, grant);
        bool isOwn = grant == _grant;
        string group = _prng.Below(3) switch
        {
            0 => fence.Group.Length == 0 ? "Default" : fence.Group.ToUpperInvariant(),
            _ => fence.Group,
        };
        _open++;
        Client.Send(partition, Any(Enum.GetValues<FenceUse>()), fence with { Group = group }, token, (code, reason) =>
        {
            _open--;
            check(code, reason);
            if (isOwn && code == AnswerCode.Done)
                Passed++;
        });
    }

    private T Any<T>(IReadOnlyList<T> all) => all[(int)_prng.Below(all.Count)];
}

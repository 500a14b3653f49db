using System.Numerics;

namespace Quorate.Client.Core;

/// <summary>Holds the addresses that a client tries in turn: those that it was given, followed by those that members reported.</summary>
internal sealed class ServerList(IReadOnlyList<string> given, int first)
{
    /// <summary>The address with which each round begins.</summary>
    private int _origin = first;

    /// <summary>The position of the last attempt in its round.</summary>
    private int _position;

    /// <summary>A fraction of 2^64 that selects the address after the origin, and the direction of the round.</summary>
    private ulong _order;

    /// <summary>Gets the addresses. The list is replaced and never changed, so any thread may read it.</summary>
    public IReadOnlyList<string> All { get; private set; } = [.. given];

    public int Count => All.Count;

    /// <summary>Gets the seed by which the client ranks the replicas of its partitions.</summary>
    public ulong RankSeed { get; init; }

    /// <summary>Gets or sets the address that was chosen last, or an empty string. Setting it does not change the next address.</summary>
    public string Current { get; set; } = "";

    /// <summary>
    /// Gets the distance between two attempts, with which a round visits every address once. It is 1 for up to ten addresses.
    /// With more, it leads out of a failed zone, whether the members are numbered zone by zone or alternate between two or three zones.
    /// </summary>
    private int Stride =>
        Enumerable.Range(1, Count / 2).LastOrDefault(stride => BigInteger.GreatestCommonDivisor(stride, 6 * Count).IsOne, 1);

    /// <summary>Gets or sets the argument for the next <see cref="LeaveCurrent"/>, if the client has a session.</summary>
    public ulong? NextOrder { get; set; }

    public string Next()
    {
        _position = (_position + 1) % Count;
        return Current = All[(_origin + Stride * StepsTo(_position)) % Count];
    }

    /// <summary>Makes <paramref name="address"/> the next address, if the list contains it.</summary>
    public void ContinueAt(string address)
    {
        for (int i = 0; i < Count; i++)
            if (All[i] == address)
                (_origin, _position) = (i, -1);
    }

    /// <summary>Begins a round that tries the current address last. Evenly distributed fractions select each other address equally often.</summary>
    public void LeaveCurrent(ulong fraction)
    {
        ContinueAt(Current);
        (_position, _order) = (0, fraction);
    }

    /// <summary>
    /// Adds the comma-separated addresses that a member reported, and returns the usable ones. Loopback addresses count only if that member
    /// was reached at one, because those of another machine may lead to a different cluster here.
    /// </summary>
    public IReadOnlyList<string> Learn(string addresses, string member, bool isComplete = false)
    {
        string[] usable =
        [
            .. addresses
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Where(address => IsLoopback(member) || !IsLoopback(address)),
        ];
        Add(usable, isComplete);
        return usable;
    }

    /// <summary>Adds addresses. At the limit, each replaces the oldest learned one that is not among them.</summary>
    /// <param name="isComplete">
    /// Whether they are those of all members. If one is new, the members have changed, and the addresses of the former ones are dropped.
    /// </param>
    public void Add(IReadOnlyList<string> addresses, bool isComplete = false)
    {
        List<string> all = [.. All];
        if (isComplete && !addresses.All(all.Contains))
            all = [.. given, .. all.Skip(given.Count).Where(addresses.Contains)];
        foreach (string address in addresses)
        {
            if (all.Contains(address))
                continue;
            if (all.Count == given.Count + ClientLimits.MaxLearnedServers)
            {
                int outdated = all.FindIndex(given.Count, known => !addresses.Contains(known));
                if (outdated < 0)
                    break;
                all.RemoveAt(outdated);
            }
            all.Add(address);
        }
        All = all;
    }

    private int StepsTo(int position)
    {
        if (position == 0)
            return 0;
        int others = Count - 1;
        int skipped = (int)Math.BigMul(_order, (ulong)others, out ulong rest);
        int walked = (long)rest < 0 ? others - (position - 1) : position - 1;
        return 1 + (skipped + walked) % others;
    }

    private static bool IsLoopback(string address) =>
        address.StartsWith("127.", StringComparison.Ordinal)
        || address.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || address.StartsWith("[::1]", StringComparison.Ordinal);
}

using System.Numerics;

namespace Quorate.Client.Core;

/// <summary>Holds the addresses that a client tries in turn: those that it was given, followed by those that members reported.</summary>
internal sealed class ServerList(IReadOnlyList<string> given, int first)
{
    private int _index = first;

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

    public string Next() => Current = All[_index = (_index + Stride) % Count];

    /// <summary>Makes <paramref name="address"/> the next address, if the list contains it.</summary>
    public void ContinueAt(string address)
    {
        for (int i = 0; i < Count; i++)
            if (All[i] == address)
                _index = i + Count - Stride;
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

    private static bool IsLoopback(string address) =>
        address.StartsWith("127.", StringComparison.Ordinal)
        || address.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || address.StartsWith("[::1]", StringComparison.Ordinal);
}

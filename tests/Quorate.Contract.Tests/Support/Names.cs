using System.Numerics;
using System.Text;

namespace Quorate.Contract.Tests.Support;

/// <summary>Creates names and keys of a given size or location.</summary>
internal static class Names
{
    /// <summary>Creates ASCII text of exactly this many bytes.</summary>
    public static string Text(int bytes, string prefix = "") => prefix.PadRight(bytes, 'x');

    /// <summary>Computes the index of a name's partition by the formula in docs/internals/client-protocol.md.</summary>
    public static int PartitionOf(string name, int partitions = SharedCluster.Partitions)
    {
        string word = name.IndexOf(':') is > 0 and var colon ? name[..colon] : name;
        uint checksum = ~Encoding.UTF8.GetBytes(word).Aggregate(uint.MaxValue, BitOperations.Crc32C);
        return (int)(checksum >> 22) * partitions / 1024;
    }

    /// <summary>Creates a name that a partitioned group stores in another partition than <paramref name="name"/>.</summary>
    public static string ApartFrom(string name) =>
        Enumerable.Range(0, 1000).Select(i => $"{name}-{i}").First(other => PartitionOf(other) != PartitionOf(name));
}

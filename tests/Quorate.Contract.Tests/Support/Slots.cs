using System.Numerics;
using System.Text;

namespace Quorate.Contract.Tests.Support;

/// <summary>The placement of keys, written from docs/internals/client-protocol.md alone.</summary>
internal static class Slots
{
    /// <summary>Gets the index of the partition that holds a string key without a tag.</summary>
    public static int PartitionOf(string key, int partitions)
    {
        uint crc = ~Encoding.UTF8.GetBytes(key).Aggregate(uint.MaxValue, BitOperations.Crc32C);
        return (int)(crc >> 22) * partitions / 1024;
    }

    /// <summary>Gets one string key for each partition, in the order of the partitions.</summary>
    public static string[] KeyInEach(int partitions) =>
        [
            .. Enumerable
                .Range(0, partitions)
                .Select(index =>
                    Enumerable.Range(0, int.MaxValue).Select(number => $"k{number}").First(key => PartitionOf(key, partitions) == index)
                ),
        ];
}

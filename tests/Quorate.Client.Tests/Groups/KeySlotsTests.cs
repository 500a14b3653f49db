using System.Buffers.Binary;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client.Tests.Groups;

/// <summary>
/// The placement of keys (keys.md §1). Stored data depends on it, so the slots here must never change. They were computed with an
/// independent implementation of CRC-32C.
/// </summary>
public class KeySlotsTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("123456789", 908)]
    [InlineData("alice", 1004)]
    [InlineData("bolts", 615)]
    [InlineData("shop:bolts", 769)]
    [InlineData("größe", 100)]
    public void A_slot_is_the_upper_ten_bits_of_the_checksum(string key, int slot) => Assert.Equal(slot, SlotOf(key));

    [Theory]
    [InlineData("{alice}cart", 1004)]
    [InlineData("{alice}", 1004)]
    [InlineData("{alice}{bob}", 1004)]
    [InlineData("{a{b}c}", 469)]
    [InlineData("{größe}1", 100)]
    public void Only_a_leading_tag_is_hashed(string key, int slot) => Assert.Equal(slot, SlotOf(key));

    [Theory]
    [InlineData("{}cart", 277)]
    [InlineData("{alice", 984)]
    [InlineData("cart{alice}", 959)]
    [InlineData("{\"id\":{\"a\":1},\"b\":2}", 998)]
    [InlineData("{a\"b}c", 321)]
    [InlineData("{a\tb}c", 76)]
    public void A_key_whose_braces_are_no_tag_is_hashed_whole(string key, int slot) => Assert.Equal(slot, SlotOf(key));

    [Fact]
    public void Bytes_that_are_not_text_are_no_tag() => Assert.Equal(343, KeySlots.Of([(byte)'{', 0xFF, (byte)'}', 1]));

    [Fact]
    public void A_tag_shares_its_slot_with_the_names_of_that_prefix() =>
        Assert.Equal(GroupRow.SlotOf("alice:lock"u8), SlotOf("{alice}cart"));

    public static TheoryData<int> PartitionCounts => Amounts.Full ? [3, 16, 36, 64] : [36];

    [Theory, MemberData(nameof(PartitionCounts))]
    public void Common_keys_are_spread_evenly(int partitions)
    {
        const int keys = 100_000;
        var random = new Prng(1);
        Func<int, byte[]>[] families =
        [
            static i => BigEndian(i),
            static i => Encoding.UTF8.GetBytes(FormattableString.Invariant($"user:{i}")),
            static i => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{{\"kind\":{{\"id\":1}},\"id\":{i}}}")),
            _ => BigEndian((long)random.Next()),
        ];
        foreach (var keyOf in families)
        {
            int[] sizes = new int[partitions];
            for (int i = 0; i < keys; i++)
                sizes[GroupRow.PartitionOf(KeySlots.Of(keyOf(i)), partitions)]++;
            Assert.All(sizes, size => Assert.InRange(size * (double)partitions / keys, 0.9, 1.1));
        }
    }

    private static int SlotOf(string key) => KeySlots.Of(Encoding.UTF8.GetBytes(key));

    private static byte[] BigEndian(long number) =>
        BitConverter.GetBytes(BitConverter.IsLittleEndian ? BinaryPrimitives.ReverseEndianness(number) : number);
}

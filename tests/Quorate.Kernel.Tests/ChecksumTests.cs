namespace Quorate.Kernel.Tests;

public class ChecksumTests
{
    [Fact]
    public void The_checksum_is_CRC_32C() => Assert.Equal(0xE3069283u, Crc32C.Of("123456789"u8));

    [Fact]
    public void The_checksum_is_the_same_in_one_piece_and_byte_by_byte()
    {
        var bytes = new byte[2_000];
        new Random(1).NextBytes(bytes);
        for (int length = 0; length <= bytes.Length; length += 1 + length / 40)
        {
            uint state = ~0u;
            foreach (byte b in bytes.AsSpan(0, length))
                state = Crc32C.Continue(state, [b]);
            Assert.Equal(~state, Crc32C.Of(bytes.AsSpan(0, length)));
        }
    }

    [Fact]
    public void Payloads_in_one_chunk_do_not_overlap()
    {
        var chunks = new PayloadChunks();
        var payloads = Enumerable.Range(0, 3000).Select(i => chunks.Copy(BitConverter.GetBytes(i))).ToArray();
        for (int i = 0; i < payloads.Length; i++)
        {
            Assert.Equal(i, BitConverter.ToInt32(payloads[i].Span));
            Assert.Equal(Crc32C.Of(payloads[i].Span), payloads[i].Checksum);
        }
    }
}

using System.Buffers.Binary;

namespace Quorate.Transport.Tests;

public sealed class FrameTests
{
    private static ByteWriter FrameOf(string text)
    {
        var writer = new ByteWriter();
        int start = Frame.Begin(writer, FrameKind.Session);
        writer.Bytes(System.Text.Encoding.UTF8.GetBytes(text));
        Frame.End(writer, start);
        return writer;
    }

    [Fact]
    public void A_frame_is_incomplete_until_its_last_byte_and_then_reads_back()
    {
        var bytes = FrameOf("hello").Written;
        for (int n = 0; n < bytes.Length; n++)
            Assert.Equal(FrameReadResult.Incomplete, Frame.Read(bytes[..n], 100, out _, out _, out _));
        Assert.Equal(FrameReadResult.Complete, Frame.Read(bytes, 100, out var kind, out var body, out int size));
        Assert.Equal(FrameKind.Session, kind);
        Assert.True(body.SequenceEqual("hello"u8));
        Assert.Equal(bytes.Length, size);
    }

    [Fact]
    public void Every_flipped_bit_in_a_frame_is_detected()
    {
        var bytes = FrameOf("a body of some bytes").Written.ToArray();
        for (int bit = 0; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(FrameReadResult.Complete, Frame.Read(bytes, Limits.MaxFrameBytes, out _, out _, out _));
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(93u)]
    [InlineData(0x7fffffffu)]
    [InlineData(0x80000000u)]
    [InlineData(0xffffffffu)]
    public void An_invalid_length_is_refused_after_four_bytes(uint length)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, length);
        Assert.Equal(FrameReadResult.BadLength, Frame.Read(bytes, 100, out _, out _, out _));
    }

    [Fact]
    public void A_handshake_reads_back_and_one_of_a_newer_format_shows_only_its_format()
    {
        var writer = new ByteWriter();
        var mine = new HandshakeMessage(1, 5, new ReplicaId(2), new ReplicaId(3), 11, 12, 13, "host:1", "host:2");
        mine.Write(writer, FrameKind.Hello);
        Frame.Read(writer.Written, 1024, out _, out var body, out _);
        Assert.True(HandshakeMessage.TryRead(body, 1, out var read));
        Assert.Equal(mine, read);
        for (int n = 0; n < body.Length; n++)
            Assert.False(HandshakeMessage.TryRead(body[..n], 1, out _));

        writer.Clear();
        (mine with { Format = 2 }).Write(writer, FrameKind.Hello);
        Frame.Read(writer.Written, 1024, out _, out body, out _);
        Assert.True(HandshakeMessage.TryRead(body, 1, out read));
        Assert.Equal(2, read.Format);
        Assert.True(read.Id.IsNone);
    }
}

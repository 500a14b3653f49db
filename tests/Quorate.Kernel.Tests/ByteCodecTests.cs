namespace Quorate.Kernel.Tests;

public class ByteCodecTests
{
    [Fact]
    public void Written_values_read_back()
    {
        var w = new ByteWriter();
        w.Byte(1);
        w.Bool(true);
        w.UInt16(2);
        w.Int32(-3);
        w.UInt32(4);
        w.Int64(-5);
        w.UInt64(6);
        w.Text("zürich");
        w.Sized([7, 8]);
        var r = new ByteReader(w.Written);
        Assert.Equal((1, true, 2, -3, 4u), (r.Byte(), r.Bool(), r.UInt16(), r.Int32(), r.UInt32()));
        Assert.Equal((-5L, 6ul, "zürich"), (r.Int64(), r.UInt64(), r.Text()));
        Assert.Equal([7, 8], r.Sized().ToArray());
        Assert.True(r.Ok && r.AtEnd);
    }

    [Fact]
    public void A_reader_that_passes_the_end_stays_failed_and_returns_zeros()
    {
        var r = new ByteReader([1, 2]);
        Assert.Equal(0, r.Int32());
        Assert.Equal(0, r.Byte());
        Assert.True(r.Failed);
    }

    [Theory]
    [InlineData(-1), InlineData(int.MaxValue), InlineData(4)]
    public void A_count_that_is_negative_or_exceeds_the_remaining_bytes_is_refused(int count)
    {
        var w = new ByteWriter();
        w.Int32(count);
        w.UInt16(0);
        var r = new ByteReader(w.Written);
        Assert.Equal(0, r.Count(1));
        Assert.True(r.Failed);
    }

    [Fact]
    public void A_writer_patches_and_consumes_written_bytes()
    {
        var w = new ByteWriter();
        w.Int32(0);
        w.Byte(9);
        w.PatchInt32(0, 77);
        Assert.Equal(77, new ByteReader(w.Written).Int32());
        w.Consume(4);
        Assert.Equal([9], w.Written.ToArray());
    }
}

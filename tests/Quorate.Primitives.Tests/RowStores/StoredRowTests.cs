using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tests.RowStores;

public class StoredRowTests
{
    /// <summary>A million rows take 64 MB, and eight more bytes per row would add 8 MB.</summary>
    [Fact]
    public void A_row_fills_64_bytes() => Assert.Equal(64, Unsafe.SizeOf<StoredRow>());

    [Fact]
    public void The_flags_and_the_key_length_do_not_overwrite_each_other()
    {
        var row = new StoredRow { Flags = RowFlags.InUse, KeyLength = Limits.MaxEntryBytes };
        row.Flags |= RowFlags.NotifiesOnEnd;
        Assert.Equal((Limits.MaxEntryBytes, RowFlags.InUse | RowFlags.NotifiesOnEnd), (row.KeyLength, row.Flags));
        row.KeyLength = 3;
        row.Flags = RowFlags.None;
        Assert.Equal((3, RowFlags.None), (row.KeyLength, row.Flags));
    }
}

using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tests.RowStores;

public class SpaceRowTests
{
    /// <summary>A million rows are 64 MB: eight bytes more of each would be 8 MB.</summary>
    [Fact]
    public void A_row_fills_64_bytes() => Assert.Equal(64, Unsafe.SizeOf<StoredRow>());

    [Fact]
    public void Marks_and_the_length_of_the_key_leave_each_other_alone()
    {
        var row = new StoredRow { Flags = RowFlags.InUse, KeyLength = Limits.MaxEntryBytes };
        row.Flags |= RowFlags.NotifiesOnEnd;
        Assert.Equal((Limits.MaxEntryBytes, RowFlags.InUse | RowFlags.NotifiesOnEnd), (row.KeyLength, row.Flags));
        row.KeyLength = 3;
        row.Flags = RowFlags.None;
        Assert.Equal((3, RowFlags.None), (row.KeyLength, row.Flags));
    }
}

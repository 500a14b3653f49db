namespace Quorate.Wire;

/// <summary>
/// Operations on lists, from <see cref="Since.Lists"/> on. The arguments of each start with a <see cref="FenceMark"/>. Indexes count from
/// 0. A command with an index that is out of range changes nothing, and is answered with No.
/// </summary>
internal enum ListOperation : byte
{
    /// <summary>As <see cref="DataOperation.Mark"/>.</summary>
    Mark = DataOperation.Mark,

    /// <summary>Appends an item. Sized value. Answer: Done.</summary>
    Add = 6,

    /// <summary>Inserts an item. Int64 index, which may equal the number of items; Sized value. Answer: Done, or No.</summary>
    Insert = 7,

    /// <summary>Replaces an item. Int64 index; Sized value. Answer: Done, or No.</summary>
    Set = 8,

    /// <summary>Removes an item. Int64 index. Answer: Done, or No.</summary>
    Remove = 9,

    /// <summary>Removes all items at once. Answer: Done.</summary>
    Clear = 10,

    /// <summary>Counts the items. Answer: Done, Int64 count.</summary>
    Count = 128,

    /// <summary>
    /// Reads a page of up to 256 KiB, but at least one item if the index exists. Int64 first index; Int32 maximum number of items. Answer:
    /// Done, Int64 number of items in the list; Int64 revision; Int32 count, and a Sized value for each. Pages with equal revisions are
    /// from the same list, except that items may have been appended in between.
    /// </summary>
    Read = 129,
}

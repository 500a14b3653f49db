namespace Quorate.Wire;

/// <summary>Operations on user-defined primitives. Their names have the form kind/name, and the kind contains no slash.</summary>
internal enum CustomOperation : byte
{
    /// <summary>Calls the function registered on the members. <see cref="FenceMark"/>; Sized request. Answer: Done, Sized reply.</summary>
    Ask = 1,

    /// <summary>
    /// Removes rows without calling the function, from <see cref="Since.AdministrativeDeletes"/> on. <see cref="FenceMark"/>. Answer: Done,
    /// Int64 number removed. The client repeats it until that is 0.
    /// </summary>
    Clear = 2,
}

/// <summary>The form in which a member without capacity forwards a request to a custom primitive (primitives.md §11).</summary>
internal static class CustomLog
{
    /// <summary>
    /// Replaces <see cref="CustomOperation.Ask"/> from <see cref="Since.CustomGrowthChecks"/> on. Its arguments are followed by Bool
    /// whether the disks are full, and Text the reason of the NoRoom answer that the request gets if it adds data.
    /// </summary>
    public const byte AskWithoutGrowth = 129;

    /// <summary>The size limit of the rows that one request sets and of its reply, together, while the disks are full.</summary>
    public const int FullDiskBytes = 4096;
}

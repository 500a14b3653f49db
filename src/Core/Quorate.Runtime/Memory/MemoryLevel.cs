namespace Quorate.Runtime.Memory;

/// <summary>How much of its memory budget a member uses. Members send these values to each other.</summary>
internal enum MemoryLevel : byte
{
    Normal = 0,

    /// <summary>The budget is nearly used up. Nothing is refused yet.</summary>
    High = 1,

    /// <summary>The budget is used up. Writes that add data are refused.</summary>
    Full = 2,

    /// <summary>Coordination has used up the reserve as well. Only writes that free something are accepted.</summary>
    Exhausted = 3,
}

namespace Quorate.Runtime.Memory;

/// <summary>Classifies a write by the capacity that it needs. A full disk refuses every write that needs any.</summary>
internal enum RoomNeed : byte
{
    /// <summary>The write deletes, releases or finishes something. It is never refused for lack of capacity.</summary>
    None,

    /// <summary>The write coordinates clients (a lock, a fence mark, a queue take). It may use the memory reserve.</summary>
    Reserve,

    /// <summary>The write adds data. It is refused while the memory budget of a replica is used up.</summary>
    Data,
}

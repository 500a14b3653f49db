namespace Quorate;

/// <summary>Specifies which failures a member's copy of the data survives.</summary>
public enum QuorateStorageLevel
{
    /// <summary>The data survives a crash of the machine. This is the default.</summary>
    Disk,

    /// <summary>The data survives a crash of the process, but not of the machine.</summary>
    Mapped,

    /// <summary>The data ends with the process. It is lost if most members restart at once.</summary>
    Memory,
}

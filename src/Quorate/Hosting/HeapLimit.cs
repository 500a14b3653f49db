using Quorate.Runtime.Memory;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>Describes an exhausted heap, with its limit and the remedy.</summary>
internal static class HeapLimit
{
    /// <summary>The message. It is created in advance, because there may be no memory left when it is needed.</summary>
    public static readonly string Exceeded = ExceededBy("the data");

    private static readonly string s_shared = ExceededBy("the memory that the application and its embedded member use");

    public static string ExceededBy(string data) =>
        $"{data} does not fit into this process's heap limit of {MemoryLimits.Text(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)}. "
        + "Give the process more memory, and raise DOTNET_GCHeapHardLimit if it is set";

    /// <summary>Replaces an <see cref="OutOfMemoryException"/> by one that has the message. Returns any other failure unchanged.</summary>
    public static Exception? Explain(Exception? failure) =>
        failure is OutOfMemoryException ? new InsufficientMemoryException(OutOfMemory.EndsProcess ? Exceeded : s_shared, failure) : failure;
}

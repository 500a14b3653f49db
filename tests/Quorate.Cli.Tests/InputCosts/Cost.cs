namespace Quorate.Cli.Tests.InputCosts;

/// <summary>The bytes that were allocated for an input. Unlike time, they do not depend on the machine's load.</summary>
internal readonly record struct Cost(long InputBytes, long Allocated)
{
    /// <summary>Measures the allocations of the current thread.</summary>
    public static Cost Of(long inputBytes, Action read)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        read();
        return new(inputBytes, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private double PerByte => (double)Allocated / InputBytes;

    /// <summary>Checks the cost per input byte of a fourfold input. It must be within a limit, and have grown by at most half.</summary>
    public static void AssertLinear(Cost single, Cost fourfold, int maxPerByte) =>
        Assert.True(fourfold.PerByte <= Math.Min(1.5 * single.PerByte, maxPerByte), $"N: {single}. 4N: {fourfold}.");

    public override string ToString() => $"{Allocated:N0} bytes for an input of {InputBytes:N0}, or {PerByte:N0} per byte";
}

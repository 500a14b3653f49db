using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>
/// Keeps the runtime's thread for tiered compilation alive, which exits after 4 s without work. If it cannot start again, the first and the
/// 30th call of any method throw or abort the process. The only way to give it work is to compile a new method.
/// </summary>
internal static class TieringWorker
{
    private const long IntervalMicros = 2_000_000;
    private const long AliveMicros = 3_800_000;
    private const int HotCalls = 1000;

    /// <summary>Each combination of four is a new method. That lasts for 11 hours, and bounds the memory that the methods occupy.</summary>
    private static readonly Type[] s_types =
    [
        typeof(byte),
        typeof(sbyte),
        typeof(short),
        typeof(ushort),
        typeof(int),
        typeof(uint),
        typeof(long),
        typeof(ulong),
        typeof(float),
        typeof(double),
        typeof(bool),
        typeof(char),
    ];

    private static Action? s_next;
    private static int s_created;
    private static long s_wokenAt;

    /// <summary>Determines whether the thread is still alive, but about to exit.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static bool NeedsWork(long now) => now - s_wokenAt is >= IntervalMicros and < AliveMicros;

    /// <summary>Gives the thread work. It must be alive or able to start, and only one thread at a time may call this method.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Wake(long now)
    {
        if (!RuntimeFeature.IsDynamicCodeCompiled)
            return;
        if (now - s_wokenAt < IntervalMicros)
            return;
        try
        {
            for (int i = 0; i < HotCalls; i++)
                s_next?.Invoke(); // starts the thread within microseconds, before a leak takes the free descriptors
            s_next = CreateMethod();
            s_next();
            s_wokenAt = now;
        }
        catch (OutOfMemoryException)
        {
            s_next = null; // the next call tries again
        }
    }

    [RequiresDynamicCode("Compiles a new method.")]
    private static Action CreateMethod()
    {
        var arguments = new Type[4];
        for (int i = 0, digits = s_created++; i < arguments.Length; i++, digits /= s_types.Length)
            arguments[i] = s_types[digits % s_types.Length];
        return typeof(TieringWorker)
            .GetMethod(nameof(Empty), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(arguments)
            .CreateDelegate<Action>();
    }

    private static void Empty<T1, T2, T3, T4>() { }
}

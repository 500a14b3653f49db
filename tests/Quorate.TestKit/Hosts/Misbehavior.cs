namespace Quorate.TestKit;

/// <summary>The ways in which a <see cref="MisbehavingHost"/> treats the code in its process. They can be combined.</summary>
[Flags]
public enum Misbehavior
{
    None = 0,

    /// <summary>Every thread of the thread pool is blocked, and the pool adds none.</summary>
    BlockedPool = 1,

    /// <summary>No file or socket can be opened, even after another was closed. The runtime then cannot start a thread either.</summary>
    NoDescriptors = 2,

    /// <summary>The heap has about 1 MB free.</summary>
    LowMemory = 4,

    /// <summary>The heap is filled until the smallest allocation fails.</summary>
    NoMemory = 8,

    /// <summary>Every thread receives 25 handled signals per second, as from a sampling profiler.</summary>
    Signals = 16,

    /// <summary>The process runs for 40 ms of every 200, and is stopped in between.</summary>
    Throttling = 32,

    /// <summary>Writing to <see cref="Console.Error"/>, as the logger of a <see cref="TestApplication"/> does, throws.</summary>
    ThrowingLogger = 64,

    /// <summary>Writing to <see cref="Console.Error"/> blocks.</summary>
    BlockedLogger = 128,

    /// <summary>Every descriptor that is free at this moment is taken. Those that are closed later stay free until the next command.</summary>
    LeakedDescriptors = 256,

    /// <summary>Throwing an exception takes 50 ms, as under a debugger.</summary>
    SlowExceptions = 512,
}

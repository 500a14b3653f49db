namespace Quorate.Lab.Sim;

/// <summary>Starts threads with stacks that are large enough for a simulation. They do not keep a failed command running.</summary>
internal static class SimThreads
{
    public static List<Thread> Start(int count, ThreadStart work)
    {
        var threads = Enumerable
            .Range(0, count)
            .Select(i => new Thread(work, 16 * 1024 * 1024) { IsBackground = true, Name = $"world {i}" })
            .ToList();
        foreach (var thread in threads)
            thread.Start();
        return threads;
    }
}

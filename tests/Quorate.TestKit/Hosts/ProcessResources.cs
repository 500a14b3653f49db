using System.Runtime.InteropServices;
using System.Text;

namespace Quorate.TestKit;

/// <summary>Takes resources away from the current process, and returns them.</summary>
internal sealed partial class ProcessResources
{
    public const int SigProf = 27;

    private const int FileLimitResource = 7;
    private const int FileLimit = 256;
    private const int LeakLimit = 1024;

    [ThreadStatic]
    private static bool s_isReporting;

    private readonly object _changed = new();
    private readonly List<byte[]> _ballast = new(200_000);
    private readonly ResourceLimit _files;
    private volatile Misbehavior _current;

    public ProcessResources()
    {
        // The process gets only descriptors above the limit, so closing one of them frees nothing.
        _ = getrlimit(FileLimitResource, out _files);
        TakeDescriptors(FileLimit);
        signal(SigProf, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid")); // a handler without effect
        Console.SetError(new UnreliableWriter(this, Console.Error));
        Apply(Misbehavior.None);
    }

    public void Apply(Misbehavior next)
    {
        var (added, removed) = (next & ~_current, _current & ~next);
        lock (_changed)
        {
            _current = next;
            if (!Has(Misbehavior.LowMemory | Misbehavior.NoMemory))
                _ballast.Clear();
            _ = setrlimit(FileLimitResource, LimitFor(next & ~added));
            Monitor.PulseAll(_changed);
        }
        if ((removed & Misbehavior.NoMemory) != 0)
            AppDomain.CurrentDomain.FirstChanceException += (_, thrown) => ReportLastingShortage(thrown.Exception);
        if ((added & Misbehavior.SlowExceptions) != 0)
            SlowDownExceptions();
        if ((added & Misbehavior.BlockedPool) != 0)
            BlockPool();
        if (Has(Misbehavior.LowMemory | Misbehavior.NoMemory))
            FillHeap();
        if (!Has(Misbehavior.NoDescriptors | Misbehavior.LeakedDescriptors))
            return;
        _ = setrlimit(FileLimitResource, LimitFor(next));
        TakeDescriptors(LeakLimit);
    }

    private ResourceLimit LimitFor(Misbehavior misbehavior) =>
        (misbehavior & Misbehavior.NoDescriptors) != 0 ? _files with { Soft = FileLimit }
        : (misbehavior & Misbehavior.LeakedDescriptors) != 0 ? _files with { Soft = LeakLimit }
        : _files;

    private static void TakeDescriptors(int below)
    {
        for (int taken = 0; taken >= 0 && taken < below; )
            taken = dup(0);
    }

    private bool Has(Misbehavior any) => (_current & any) != 0;

    private void WaitWhile(Misbehavior misbehavior)
    {
        lock (_changed)
        {
            while (Has(misbehavior))
                Monitor.Wait(_changed);
        }
    }

    private void SlowDownExceptions() =>
        AppDomain.CurrentDomain.FirstChanceException += (_, _) => Thread.Sleep(Has(Misbehavior.SlowExceptions) ? 50 : 0);

    /// <summary>Prints where an allocation still fails after the heap was released. The product logs no stack trace for it.</summary>
    private void ReportLastingShortage(Exception thrown)
    {
        if (s_isReporting || _current != Misbehavior.None || thrown.GetBaseException() is not OutOfMemoryException)
            return;
        s_isReporting = true; // it stays set if this report fails too
        Console.Error.WriteLine($"After the heap was released: {thrown}\n{Environment.StackTrace}");
        s_isReporting = false;
    }

    private void BlockPool()
    {
        ThreadPool.GetMaxThreads(out int max, out int ports);
        ThreadPool.GetMinThreads(out int workers, out _);
        ThreadPool.SetMaxThreads(workers, ports);
        int blocked = 0;
        for (int i = 0; i < 1000; i++)
            ThreadPool.QueueUserWorkItem(_ =>
            {
                Interlocked.Increment(ref blocked);
                WaitWhile(Misbehavior.BlockedPool);
                ThreadPool.SetMaxThreads(max, ports);
            });
        SpinWait.SpinUntil(() => Volatile.Read(ref blocked) >= workers);
    }

    private void FillHeap()
    {
        const int Large = 1024 * 1024;
        Fill(Large);
        if (!Has(Misbehavior.NoMemory))
            _ballast.RemoveAt(_ballast.Count - 1);
        for (int bytes = Large / 32; bytes > 0 && Has(Misbehavior.NoMemory); bytes /= 32)
            Fill(bytes);
    }

    private void Fill(int bytes)
    {
        try
        {
            while (true)
                _ballast.Add(GC.AllocateUninitializedArray<byte>(bytes));
        }
        catch (OutOfMemoryException)
        {
            return; // no further array of this size fits
        }
    }

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, out ResourceLimit limit);

    [LibraryImport("libc")]
    private static partial int setrlimit(int resource, in ResourceLimit limit);

    [LibraryImport("libc")]
    private static partial int dup(int descriptor);

    [LibraryImport("libc")]
    private static partial nint signal(int number, nint handler);

    private readonly record struct ResourceLimit(long Soft, long Hard);

    private sealed class UnreliableWriter(ProcessResources resources, TextWriter inner) : TextWriter
    {
        public override Encoding Encoding => inner.Encoding;

        public override void Write(char value) => Write([value], 0, 1);

        public override void Write(char[] buffer, int index, int count)
        {
            resources.WaitWhile(Misbehavior.BlockedLogger);
            if (resources.Has(Misbehavior.ThrowingLogger))
                throw new InvalidOperationException("The logger is broken.");
            inner.Write(buffer, index, count);
        }
    }
}

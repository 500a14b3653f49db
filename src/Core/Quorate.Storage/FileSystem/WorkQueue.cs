using System.Diagnostics;

namespace Quorate.Storage.FileSystem;

/// <summary>Runs disk work in order on one thread, which blocks while the queue is empty.</summary>
internal sealed class WorkQueue : IDisposable
{
    private readonly Queue<DiskWork> _works = new();
    private readonly Lock _gate = new();

    /// <summary>Set outside the lock, because the thread often preempts its waker and would then spin on that lock.</summary>
    private readonly AutoResetEvent _wake = new(false);

    private readonly Action<DiskWork> _done;
    private readonly IDisk _disk;
    private readonly Thread _thread;
    private bool _stopped;
    private bool _running;
    private long _began;

    public WorkQueue(string name, IDisk disk, Action<DiskWork> done, Action<Exception> crashed)
    {
        _disk = disk;
        _done = done;
        _thread = new Thread(() => LoopUntilFailure(crashed)) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Gets the durations of the completed work.</summary>
    public LatencyHistogram Durations { get; } = new();

    /// <summary>Gets how long the current work has been running, or zero if there is none.</summary>
    public TimeSpan Running => Volatile.Read(ref _began) is not 0 and var began ? Stopwatch.GetElapsedTime(began) : TimeSpan.Zero;

    public void Add(DiskWork work)
    {
        bool isIdle;
        lock (_gate)
        {
            isIdle = !_running && _works.Count == 0;
            _works.Enqueue(work);
        }
        if (isIdle)
            _wake.Set();
    }

    /// <summary>Finishes the queued work, and stops the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
            _stopped = true;
        _wake.Set(); // it is not disposed, because work may still be added; its handle has a finalizer
        if (Thread.CurrentThread != _thread)
            _thread.Join();
    }

    private void LoopUntilFailure(Action<Exception> crashed)
    {
        try
        {
            Loop();
        }
        catch (Exception failure)
        {
            crashed(failure);
        }
    }

    private void Loop()
    {
        while (true)
        {
            DiskWork? work;
            lock (_gate)
            {
                _running = _works.TryDequeue(out work);
                if (!_running && _stopped)
                    return;
            }
            if (work is null)
                _wake.WaitOne();
            else
                Run(work);
        }
    }

    private void Run(DiskWork work)
    {
        long began = Stopwatch.GetTimestamp();
        Volatile.Write(ref _began, began);
        work.Failure = null;
        try
        {
            work.Run(_disk);
        }
        catch (DiskException e)
        {
            work.Failure = e;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            work.Failure = new DiskException(DiskFailure.Broken, e.Message, e);
        }
        double micros = Stopwatch.GetElapsedTime(began).TotalMicroseconds;
        Volatile.Write(ref _began, 0);
        Durations.Add((long)micros);
        _done(work);
    }
}

using System.Globalization;
using Microsoft.Extensions.Logging;
using Quorate.Doors;
using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Recorder;
using Quorate.Shell;
using Quorate.Storage;
using Quorate.Storage.FileSystem;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>What one kind of member adds to what <see cref="MemberRunner"/> does for all.</summary>
internal interface IRunnable
{
    MemberRunner Runner { get; }

    /// <summary>Network and disk are open: makes the member, and what stands beside it. The runner starts it.</summary>
    MemberTurn Open();

    /// <summary>The member has started, and its main loop turns soon.</summary>
    void Started()
    {
        // Only some have more to make ready.
    }

    /// <summary>Once a second, not on the main loop. It posts something there, which shows that the loop turns.</summary>
    void Look() => Runner.Post(static _ => { }, static _ => { });

    /// <summary>The member ends, and is not disposed of yet.</summary>
    void Ending(string why)
    {
        // Only some tell anybody.
    }

    /// <summary>It was disposed of: what stood beside it goes.</summary>
    void Close()
    {
        // Only some have anything.
    }
}

/// <summary>
/// Runs a member of any kind in this process: opens its I/O boundary, gives it a main loop, and is the only way to it for everybody else: a
/// question is posted to the loop and answered inside a turn (DESIGN §2). Safe from any thread.
/// </summary>
internal sealed class MemberRunner : IAsyncDisposable
{
    private const long LiveMicros = 10_000_000;
    private static readonly TimeSpan s_watch = TimeSpan.FromSeconds(1);
    private readonly IRunnable _kind;
    private readonly NoteLog _log;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SocketNetwork? _network;
    private FileDisk? _disk;
    private MemberTurn? _turn;
    private Strand? _strand;
    private Timer? _watch;
    private Task _telling = Task.CompletedTask;
    private long _began;

    public MemberRunner(IRunnable kind, QuorateOptions options, ILogger logger)
    {
        (_kind, Options) = (kind, options);
        _log = new NoteLog(logger, options.Id);
        Life = new LifeLog(options, Notes);
        Http = options.Http == "none" ? "" : options.Http;
    }

    /// <summary>Below that of whoever asks over HTTP.</summary>
    public static TimeSpan Patience { get; } = TimeSpan.FromSeconds(10);

    public QuorateOptions Options { get; }
    public NotesRing Notes { get; } = new();

    /// <summary>Its first line, its last one, and why it stops.</summary>
    public LifeLog Life { get; }

    /// <summary>Where operators ask this member; the others are told. Empty: nowhere.</summary>
    public string Http { get; set; }

    /// <summary>Completes when clients are served for the first time.</summary>
    public Task Serving => _serving.Task;

    /// <summary>Gets a task that completes when the member serves and has caught up.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Completes when the member has stopped; with what stopped it, or null when it was asked to.</summary>
    public Task<Exception?> Ended => _ended.Task;

    public SocketNetwork Network => _network!;
    public FileDisk Disk => _disk!;
    public MemberTls? Tls { get; private set; }

    /// <summary>Null before the start.</summary>
    public Member? Member => _turn?.Member;

    public LoopFigures? Figures => _turn?.Figures;

    /// <summary>The main loop has turned within so long: it is alive.</summary>
    public bool IsLive => !_ended.Task.IsCompleted && _turn is { Ended: false } turn
        && BootClock.Micros() - turn.Figures.AtMicros < LiveMicros;

    public bool IsServing => !_ended.Task.IsCompleted && Figures is { Serving: true };

    public double UptimeSeconds => Math.Round((BootClock.Micros() - _began) / 1e6, 1);

    /// <summary>What runs a member.</summary>
    public static MemberRunner Of(IServed member) => member is IRunnable run ? run.Runner
        : throw new ArgumentException($"{member.GetType().Name} is no member with an HTTP side", nameof(member));

    /// <summary>Where a member listens for the others: as its settings say, or as the list of members has it. Null: nowhere.</summary>
    public string? PeerOf(IReadOnlyList<(byte Id, string Address)> members)
    {
        string place = Options.Peer.Length > 0 ? Options.Peer : members.First(m => m.Id == Options.Id).Address;
        if (place.Length == 0) return null;
        Refuse("peer", place);
        return place;
    }

    /// <summary>Throws <see cref="QuorateConfigurationException"/> when nobody can listen there.</summary>
    public static void Refuse(string setting, string address)
    {
        if (Listening.Refusal(setting, Address.Parse(address, out _)!.Value) is { } reason) throw new QuorateConfigurationException(reason);
    }

    /// <summary>
    /// Opens everything and begins. Throws <see cref="QuorateConfigurationException"/> with one clear line; then nothing is left open.
    /// </summary>
    /// <param name="members">How many there are.</param>
    /// <param name="peer">Where it listens for them; null: nowhere.</param>
    /// <param name="hasClientPort">It has ZooKeeper's clients.</param>
    public void Start(int members, string? peer, bool hasClientPort)
    {
        Tls = MemberTls.Open(Options, Notes);
        var directory = new NewDirectory(Options.Data, Options.Storage);
        if (directory.Refusal(Options.SegmentBytes) is { } small) throw new QuorateConfigurationException(small);
        _began = BootClock.Micros();
        _telling = Task.Run(() => _log.TellAsync(Notes)); // a long recovery is seen while it lasts
        Life.Begin(members);
        if (OpenPorts.Warning(Options, peer, hasClientPort) is { } open) Notes.Note(NoteKind.OpenPort, 2, open);
        try
        {
            Open();
        }
        catch (Exception error)
        {
            Release(directory);
            if (error is DiskException no) throw new QuorateConfigurationException(directory.Describe(no, Options.SegmentBytes), error);
            if (error is StorageRefusal or NetworkException or RecordException)
                throw new QuorateConfigurationException(error.Message.ReplaceLineEndings(" "), error);
            throw;
        }
        Life.Opened(_disk!.BootId);
        _strand!.Start();
        _watch = new Timer(_ => Watch(), null, s_watch, s_watch);
    }

    private void Open()
    {
        _network = SocketNetwork.ForThisPlatform(Notes);
        _disk = new FileDisk(_network.Bell.Ring);
        _turn = _kind.Open();
        _turn.Served = _serving.SetResult;
        _turn.BecameReady = _ready.SetResult;
        _strand = new Strand(_network, _turn, Notes, "quorate-" + Options.Id.ToString(CultureInfo.InvariantCulture)) { Ended = OnEnded };
        _turn.Strand = _strand;
        _turn.Member.Start(BootClock.Now());
        _kind.Started();
    }

    private void Watch()
    {
        Tls?.Look();
        _kind.Look();
    }

    /// <summary>Flushes and ends. Safe to call again.</summary>
    public async Task StopAsync()
    {
        if (_strand is null)
        {
            _ended.TrySetResult(null);
            return;
        }
        Life.Stopping("asked to");
        if (_turn is { Ended: false } turn) _strand.Post(turn.Retire);
        await _ended.Task.ConfigureAwait(false);
        await _telling.ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        if (_watch is not null) await _watch.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Asks on the main loop; what the question throws is given to who asked, and breaks no loop.</summary>
    /// <exception cref="QuorateException">The member does not run.</exception>
    public void Post(Action<Member> question, Action<Exception> failed)
    {
        if (_strand is null || _turn is null) throw new QuorateException("the member does not run");
        var turn = _turn;
        _strand.Post(() =>
        {
            try
            {
                if (turn.Ended) throw new QuorateException("the member has stopped");
                question(turn.Member);
            }
            catch (QuorateException no)
            {
                failed(no);
            }
        });
    }

    /// <summary>From any thread: done on the main loop at the beginning of its next turn, be the member there or not.</summary>
    public void Post(Action action) => _strand!.Post(action);

    /// <summary>
    /// Asks on the main loop, whose answer may come in a later turn. Not answered: the member ended, or the patience did; what was asked
    /// may happen all the same.
    /// </summary>
    /// <exception cref="QuorateException">The member does not run.</exception>
    public async Task<(bool Answered, T? Answer)> AskAsync<T>(Action<Member, Action<T>> question, TimeSpan patience,
        CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(member => question(member, a => answer.TrySetResult(a)), e => answer.TrySetException(e));
        var first = await Task.WhenAny(answer.Task, _ended.Task, Task.Delay(patience, cancellationToken)).ConfigureAwait(false);
        if (first == answer.Task) return (true, await answer.Task.ConfigureAwait(false));
        cancellationToken.ThrowIfCancellationRequested();
        return (false, default);
    }

    /// <summary>The same, for questions without whose answer the caller cannot go on.</summary>
    public async Task<T> AskAsync<T>(Action<Member, Action<T>> question, CancellationToken cancellationToken)
    {
        var (answered, answer) = await AskAsync(question, Patience, cancellationToken).ConfigureAwait(false);
        if (answered) return answer!;
        throw new QuorateException((_ended.Task.IsCompleted ? "the member has stopped"
            : string.Create(CultureInfo.InvariantCulture, $"no answer within {Patience.TotalSeconds} s")) + ChangeOutcome.MayHappen);
    }

    /// <summary>On the main loop's thread, its last act.</summary>
    private void OnEnded(Exception? failure)
    {
        _kind.Ending(failure?.Message ?? "asked to");
        if (failure is not null) _turn!.Member.Dispose();
        _kind.Close();
        _disk!.Dispose();
        Life.Ended(failure ?? _turn!.Failed);
        Notes.End();
        _ended.TrySetResult(failure ?? _turn!.Failed);
    }

    private void Release(NewDirectory directory)
    {
        _kind.Ending("closed");
        _turn?.Member.Dispose();
        _kind.Close();
        directory.Undo(_disk);
        _disk?.Dispose();
        _network?.Dispose();
        _strand = null;
        Notes.End();
        _telling.GetAwaiter().GetResult(); // what was found stands in the log before the refusal
    }
}

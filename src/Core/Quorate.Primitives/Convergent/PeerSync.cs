namespace Quorate.Primitives.Convergent;

/// <summary>
/// Runs rounds of anti-entropy with one peer. A round is a sequence of requests, each sent as soon as the previous one is answered, so it
/// runs at the speed of the link. A request without an answer is repeated.
/// </summary>
internal abstract class PeerSync(ConvergentCore core, byte peer)
{
    private const long MinRetryMicros = 500_000;
    private const long MaxRetryMicros = 4_000_000;
    private const long SilentMicros = 10_000_000;

    private byte[]? _unanswered;
    private long _askedAt;
    private long _retryMicros = MinRetryMicros;
    private bool _isIdle = true;
    private bool _isHurried;
    private bool _wasRepeated;

    public long NextWake { get; private set; }

    /// <summary>Gets a value indicating whether at least one round has run to its end.</summary>
    public bool HasCompleted { get; private set; }

    /// <summary>Gets a value indicating whether the peer has not answered for so long that it counts as unreachable.</summary>
    public bool IsSilent { get; private set; }

    protected ConvergentCore Core => core;

    protected ConvergentState State => core.State;

    protected byte Peer => peer;

    protected bool IsWaiting => _unanswered is not null;

    /// <summary>Starts a round now, or as soon as the present one has ended.</summary>
    public void Hurry()
    {
        if (_isIdle)
            NextWake = 0;
        else
            _isHurried = true;
    }

    public void Poll(long now)
    {
        if (now < NextWake)
            return;
        if (_unanswered is not null)
        {
            IsSilent = now - _askedAt >= SilentMicros;
            _retryMicros = Math.Min(2 * _retryMicros, MaxRetryMicros);
            _wasRepeated = true;
            _unanswered = Repeat(_unanswered);
        }
        else
        {
            _unanswered = NextRequest()?.Written.ToArray();
            _askedAt = now;
            _wasRepeated = false;
        }
        _isIdle = _unanswered is null;
        if (_unanswered is not null)
        {
            core.Outbox.Add((peer, _unanswered));
            NextWake = now + _retryMicros;
            return;
        }
        HasCompleted = true;
        NextWake = _isHurried ? now : now + core.DrawPause();
        _isHurried = false;
    }

    /// <summary>Returns the round's next request, or null when the round is complete. The call after that begins a new round.</summary>
    protected abstract ByteWriter? NextRequest();

    /// <summary>Returns what to send in place of a request that was not answered.</summary>
    protected virtual byte[] Repeat(byte[] request) => request;

    /// <summary>Records that the open request was answered. The next one is sent by the next <see cref="Poll"/>.</summary>
    protected void Answered()
    {
        if (!_wasRepeated)
            _retryMicros = MinRetryMicros;
        _unanswered = null;
        IsSilent = false;
        NextWake = 0;
    }
}

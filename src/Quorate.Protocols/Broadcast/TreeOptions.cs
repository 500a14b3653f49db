namespace Quorate.Protocols.Broadcast;

/// <summary>Settings of the broadcast trees. See README.md for the rationale.</summary>
internal sealed record TreeOptions
{
    /// <summary>A source sends to so many itself; the others have it from those.</summary>
    public int MostDirect { get; init; } = 30;

    /// <summary>What a member has to tell waits so long for more.</summary>
    public long TellMicros { get; init; } = 20_000;

    /// <summary>What a full link refused is told again after so long.</summary>
    public long RetryMicros { get; init; } = 50_000;

    /// <summary>A message that others have, and that should come by itself, is asked for after so long.</summary>
    public long WaitMicros { get; init; } = 100_000;

    /// <summary>How long the one that was asked has, before the next one is. It doubles with every four.</summary>
    public long AskMicros { get; init; } = 100_000;

    /// <summary>After so many a message is given up. They count, and not the time: whoever slept gives nothing up by that.</summary>
    public int MostAsks { get; init; } = 16;

    /// <summary>How long messages are kept for those who lack them. Longer than it takes to ask everybody.</summary>
    public long KeepMicros { get; init; } = 30_000_000;

    /// <summary>Bytes of all that are kept; the oldest go first.</summary>
    public long KeepBytes { get; init; } = 16 << 20;

    /// <summary>Bytes of all that came before their turn, and wait for an earlier one.</summary>
    public long EarlyBytes { get; init; } = 4 << 20;

    /// <summary>Bytes that one request brings at most; who asked then asks again.</summary>
    public int AnswerBytes { get; init; } = 256 << 10;

    /// <summary>How long a message is asked for at most.</summary>
    public long AskingMicros
    {
        get
        {
            long micros = WaitMicros;
            for (int ask = 0; ask < MostAsks; ask++) micros += AskMicros << ask / 4;
            return micros;
        }
    }

    /// <summary>Refuses numbers that break a promise.</summary>
    public void Check()
    {
        if (MostDirect < 1) throw new ArgumentException($"{nameof(MostDirect)}: {MostDirect} is not allowed; say 1 or more");
        if (KeepMicros <= AskingMicros)
            throw new ArgumentException($"messages are kept for {KeepMicros} µs and asked for during {AskingMicros}: keep them longer");
    }
}

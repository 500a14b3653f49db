namespace Quorate.Simulation;

/// <summary>
/// Records a run as a hash and, optionally, as one line per event. Two runs of a seed are identical if their hashes are equal. Lines are
/// built only if <see cref="Verbose"/> is set, which does not affect the hash.
/// </summary>
internal sealed class Trace(Action<string>? line)
{
    private Fingerprint _fingerprint;
    private readonly Action<string>? _line = line;

    /// <summary>What a picture is made of, when one is wanted.</summary>
    public Picture.RunTimeline? Timeline { get; init; }

    public bool Verbose => _line is not null;

    public ulong Hash => _fingerprint.Value;

    /// <summary>Lines of the last moments before a breach are worth more than none: kept when not verbose, too, is nothing; replay the seed instead.</summary>
    public void Add(long micros, byte kind, long a, long b)
    {
        _fingerprint.Add(micros * 256 + kind, a, b);
    }

    public void Line(long micros, string who, string what) =>
        _line?.Invoke(string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{micros / 1_000_000}.{micros % 1_000_000:D6}  {who,-4} {what}"));
}

using System.Globalization;

namespace Quorate.Simulation;

/// <summary>
/// Records a run as a hash and, optionally, as one line per event. Two runs of a seed are identical if their hashes are equal. Lines are
/// built only if <see cref="Verbose"/> is set, which does not affect the hash.
/// </summary>
internal sealed class Trace(Action<string>? line)
{
    private Fingerprint _fingerprint;

    /// <summary>The timeline, if one is being recorded.</summary>
    public Picture.RunTimeline? Timeline { get; init; }

    public bool Verbose => line is not null;

    public ulong Hash => _fingerprint.Value;

    /// <summary>Adds an event to the hash. The event itself is not kept; replay the seed to see it.</summary>
    public void Add(long micros, byte kind, long a, long b) => _fingerprint.Add(micros * 256 + kind, a, b);

    public void Line(long micros, string who, string what) =>
        line?.Invoke(string.Create(CultureInfo.InvariantCulture, $"{micros / 1_000_000}.{micros % 1_000_000:D6}  {who, -4} {what}"));
}

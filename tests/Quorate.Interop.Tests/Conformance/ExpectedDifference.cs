namespace Quorate.Interop.Tests.Conformance;

/// <summary>A field in which Quorate's response deliberately differs from that of ZooKeeper 3.8.0.</summary>
/// <param name="Row">The row of zookeeper.md §7.</param>
/// <param name="Field">The step's label and the field.</param>
/// <param name="ZooKeeper">The value from ZooKeeper 3.8.0.</param>
/// <param name="Quorate">The value from Quorate, which behaves like ZooKeeper 3.9.5.</param>
/// <param name="Issue">ZooKeeper's issue, or the section that allows the difference.</param>
/// <param name="Why">The reason for the difference.</param>
internal sealed record ExpectedDifference(string Row, string Field, string ZooKeeper, string Quorate, string Issue, string Why)
{
    /// <summary>
    /// Gets a value that indicates whether the entry ends in an asterisk and covers several fields. Its values are then only descriptions.
    /// </summary>
    public bool IsWide => Field.EndsWith('*');

    public bool Covers(string key) => IsWide ? key.StartsWith(Field[..^1], StringComparison.Ordinal) : key == Field;
}

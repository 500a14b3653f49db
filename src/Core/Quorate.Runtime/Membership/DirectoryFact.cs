namespace Quorate.Runtime.Membership;

/// <summary>The facts that a member announces about its data directory (<see cref="StaleDirectoryDetector"/>).</summary>
/// <param name="Run">The number of starts; 0 from release 0.1.0, which announces nothing.</param>
/// <param name="WrittenAtStart">The newest journal batch when the process started.</param>
/// <param name="Written">The newest durable journal batch.</param>
/// <param name="Begun">Whether the member is participating.</param>
/// <param name="IsOlder">Whether peers report the directory as stale.</param>
internal readonly record struct DirectoryFact(ulong Run, ulong WrittenAtStart, ulong Written, bool Begun, bool IsOlder);

/// <summary>A member's reply to a peer's <see cref="DirectoryFact"/>: it has either persisted this start, or seen a newer one.</summary>
internal readonly record struct DirectoryAck(ulong Run, ulong ProcessNonce, bool IsOlder);

namespace Quorate.Runtime.Membership;

/// <summary>The parts of a member that detect copies of data directories (storage.md §6.5, §6.6).</summary>
/// <param name="Progress">The reports of the journal's position, or <see langword="null"/> if the journal is in memory.</param>
internal sealed record DirectoryChecks(
    StaleDirectoryDetector Own,
    PeerDirectories Peers,
    DuplicateDetector Duplicates,
    JournalProgress? Progress
);

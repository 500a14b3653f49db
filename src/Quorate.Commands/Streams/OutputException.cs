namespace Quorate.Commands;

/// <summary>
/// Reports that a command's output cannot be written. It is not an <see cref="IOException"/>, so that a command cannot mistake it for a
/// failure of its input or of a connection.
/// </summary>
internal sealed class OutputException(string destination, string reason) : Exception($"cannot write to {destination}: {reason}");

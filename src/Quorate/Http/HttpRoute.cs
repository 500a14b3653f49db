using Microsoft.AspNetCore.Http;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>One thing that a member answers over HTTP, wherever it is mapped.</summary>
/// <param name="Path">Below the place where the member is mapped. It may end with a catch-all, as in /registers/{**key}.</param>
/// <param name="Answer">Answers it. Whatever is wrong with the request is an answer, too.</param>
internal sealed record HttpRoute(string Path, RequestDelegate Answer)
{
    public const string CatchAll = "{**key}";

    /// <summary>Gets the route's rows of the operation table. A route without any cannot be created.</summary>
    public IReadOnlyList<Operation> Operations { get; } = OperationTable.OfRoute(Path).ToArray() is { Length: > 0 } rows ? rows
        : throw new InvalidOperationException($"the HTTP route {Path} has no row: add it to the OperationTable");

    public IEnumerable<string> Methods => Operations.Select(static row => row.Method);

    /// <summary>What stands before the catch-all; null for a path without one.</summary>
    public string? Folder => Path.EndsWith(CatchAll, StringComparison.Ordinal) ? Path[..^CatchAll.Length] : null;

    /// <summary>What the catch-all stands for, when that is more than a key.</summary>
    public string? Named { get; init; }

    /// <summary>The path as a user reads it.</summary>
    public string Shown => Named ?? (Folder is { } folder ? folder + "KEY" : Path);
}

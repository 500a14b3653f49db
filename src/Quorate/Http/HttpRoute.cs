using Microsoft.AspNetCore.Http;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>An HTTP route of a member, relative to the prefix under which the member is mapped.</summary>
/// <param name="Path">The relative path. It may end with a catch-all, as in /registers/{**key}.</param>
/// <param name="Handler">The handler, which also writes the response for an invalid request.</param>
internal sealed record HttpRoute(string Path, RequestDelegate Handler)
{
    public const string CatchAll = "{**key}";

    /// <summary>Gets the route's rows of the operation table. A route without any cannot be created.</summary>
    public IReadOnlyList<Operation> Operations { get; } =
        OperationTable.OfRoute(Path).ToArray() is { Length: > 0 } rows
            ? rows
            : throw new InvalidOperationException($"the HTTP route {Path} has no row: add it to the OperationTable");

    public IEnumerable<string> Methods => Operations.Select(static row => row.Method);

    /// <summary>The path before the catch-all, or null if there is no catch-all.</summary>
    public string? Folder => Path.EndsWith(CatchAll, StringComparison.Ordinal) ? Path[..^CatchAll.Length] : null;

    /// <summary>The path to display, if the catch-all represents more than a key.</summary>
    public string? DisplayPathOverride { get; init; }

    /// <summary>The path as a user reads it.</summary>
    public string DisplayPath => DisplayPathOverride ?? (Folder is { } folder ? folder + "KEY" : Path);
}

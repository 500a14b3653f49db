using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Names the release whose warnings about lost data or exclusion are errors. Rules of later releases stay warnings.</summary>
[SuppressMessage("Naming", "CA1707", Justification = "The underscore stands for the period of a version number.")]
public enum QuorateStrictLevel
{
    /// <summary>Every rule is a warning.</summary>
    None,

    /// <summary>The rules of release 0.5 are errors.</summary>
    V0_5,
}

/// <summary>The exception that is thrown when a call breaks a rule of the application's <see cref="QuorateStrictLevel"/>.</summary>
/// <remarks>The call was not sent, or its transaction was not committed. The message names the remedy.</remarks>
/// <param name="message">The error message.</param>
public sealed class QuorateStrictException(string message) : InvalidOperationException(message);

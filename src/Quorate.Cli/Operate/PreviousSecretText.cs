using System.Globalization;

namespace Quorate.Cli.Operate;

/// <summary>Formats the row of <c>quorate status</c> that shows the use of the previous secret.</summary>
internal static class PreviousSecretText
{
    /// <summary>Returns one line for each member, or null if no member is known to have a previous secret.</summary>
    public static string? Of(IReadOnlyList<MemberView> members) =>
        members.Any(static m => m.PreviousSecretConnections is not null) ? string.Join('\n', members.Select(LineOf)) : null;

    private static string LineOf(MemberView m) =>
        string.Create(CultureInfo.InvariantCulture, $"member {m.Id}: ")
        + m.PreviousSecretConnections switch
        {
            null => m.Linked ? "unknown (no previousSecret, or an older release)" : "unknown (not connected)",
            { } count => StatusText.Count(count, "connection"),
        }
        + (m.PreviousSecretUsedAt is { } at ? string.Create(CultureInfo.InvariantCulture, $", last login {at.UtcDateTime:u}") : "");
}

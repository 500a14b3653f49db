using Quorate.Client;

namespace Quorate.Hosting;

/// <summary>Reports how the settings map of an embedded member's application affects that application's start.</summary>
/// <remarks>Anyone can read a member's status, so only a caller that may read the map learns the keys.</remarks>
internal static class HostSettingsStatus
{
    private const string RestartReason = "its application has rejected the current settings, and could not start again with them";

    /// <summary>Determines whether the application runs with its last valid settings, which a restart would lose.</summary>
    public static bool PreventsRestart(MapSettings? map) => map is { HasValidSettings: true, Rejection: not null };

    /// <summary>Marks a member or standby as unsafe to stop if its application could not start again.</summary>
    public static MemberStatus Apply(MemberStatus status, MapSettings? map) =>
        PreventsRestart(map)
            ? status with
            {
                SafeToStop = false,
                WhyNotSafeToStop = status.WhyNotSafeToStop.Length == 0 ? RestartReason : $"{status.WhyNotSafeToStop}; {RestartReason}",
            }
            : status;

    /// <summary>Completes the reason of <see cref="Apply"/> with the keys.</summary>
    public static MemberStatus WithKeys(MemberStatus status, MapSettings? map) =>
        status.SafeToStop == false && PreventsRestart(map)
            ? status with
            {
                WhyNotSafeToStop = $"{status.WhyNotSafeToStop}. Correct {map!.RejectedKeys}",
            }
            : status;

    /// <summary>Returns what the application's start waits for, or an empty string.</summary>
    public static string WaitOf(MapSettings? map, bool withKeys) =>
        map switch
        {
            null or { HasValidSettings: true } => "",
            { Rejection: null } => map.Loaded.IsCompleted ? "" : "its settings, which it cannot read yet (see its log)",
            _ => withKeys ? $"valid settings. Correct {map.RejectedKeys}" : "valid settings (see its log)",
        };
}

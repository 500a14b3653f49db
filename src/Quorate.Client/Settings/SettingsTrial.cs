using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>
/// Creates one options object while the current thread, and no other, sees proposed settings in place of those of a map. It records what
/// was read and what failed.
/// </summary>
internal sealed class SettingsTrial : IndexedSettings
{
    [ThreadStatic]
    private static SettingsTrial? s_current;

    private SettingsTrial(MapSettings source, Dictionary<string, string?> proposed) => (Source, Data) = (source, proposed);

    public static SettingsTrial? Current => s_current;

    public MapSettings Source { get; }

    /// <summary>Gets the other options that are being created, so that a cycle among them cannot overflow the stack.</summary>
    public HashSet<(Type, string)> Creating { get; } = [];

    /// <summary>Gets the settings that were requested, in order, including those that the map does not have.</summary>
    public List<string> Reads { get; } = [];

    public bool UsedConfiguration { get; private set; }

    public Exception? Failure { get; private set; }

    public IEnumerable<string> Reasons =>
        Failure switch
        {
            null => [],
            OptionsValidationException invalid => invalid.Failures,
            _ => [Failure.Message],
        };

    public static SettingsTrial? CurrentOf(MapSettings source) => s_current is { } trial && trial.Source == source ? trial : null;

    /// <summary>The binder wraps the exception of a converter.</summary>
    public static bool IsConversionFailure(Exception? failure) =>
        failure is InvalidOperationException { InnerException: FormatException or ArgumentException or OverflowException };

    public static SettingsTrial Run(MapSettings source, Dictionary<string, string?> proposed, Action create)
    {
        var trial = s_current = new SettingsTrial(source, proposed);
        try
        {
            create();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            trial.Failure = failure;
        }
        finally
        {
            s_current = null;
        }
        return trial;
    }

    public override bool TryGet(string key, out string? value)
    {
        UsedConfiguration = true;
        Reads.Add(key);
        return base.TryGet(key, out value);
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        UsedConfiguration = true;
        return base.GetChildKeys(earlierKeys, parentPath);
    }
}

using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>
/// Creates one options object while the current thread, and no other, sees proposed settings in place of those of a map. It records what
/// was read and what failed.
/// </summary>
internal sealed class SettingsTrial : ConfigurationProvider
{
    [ThreadStatic]
    private static SettingsTrial? s_current;

    private readonly MapSettings _source;

    private SettingsTrial(MapSettings source, Dictionary<string, string?> proposed) => (_source, Data) = (source, proposed);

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

    public static SettingsTrial? CurrentOf(MapSettings source) => s_current is { } trial && trial._source == source ? trial : null;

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

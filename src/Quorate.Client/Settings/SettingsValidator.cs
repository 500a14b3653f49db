using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.Client;

/// <summary>Tests the settings of a map with the application's own options, and finds invalid entries (settings-map.md §1).</summary>
internal sealed class SettingsValidator(MapSettings source, OptionsType[] types, IServiceProvider services)
{
    /// <summary>Limits the trials that narrow a failure down to single settings.</summary>
    private const int MaxSuspects = 64;

    /// <summary>Options that read no configuration are not created again.</summary>
    private readonly HashSet<(Type, string)> _independent = [];

    /// <summary>Gets whether options that read the configuration have failed, whatever the cause.</summary>
    public bool HasSeenFailure { get; private set; }

    /// <summary>Gets the options that the last validation refused at a start, although they read no value of the map.</summary>
    public List<(string Options, string Reason)> Incomplete { get; } = [];

    /// <summary>Returns the failures that the proposed settings cause.</summary>
    /// <param name="proposed">The map's current settings.</param>
    /// <param name="accepted">The settings in use, or null at the start.</param>
    public List<SettingsFault> Validate(StoredSettings proposed, StoredSettings? accepted)
    {
        var faults = new List<SettingsFault>();
        Incomplete.Clear();
        foreach (var type in types)
        {
            string[] names = [Options.DefaultName]; // if the search fails, creating the options reports that failure
            Run((accepted ?? proposed).Values, scoped => names = type.FindNames(scoped));
            foreach (string name in names.Where(name => !_independent.Contains((type.Type, name))))
                if (Validate(new Subject(this, type, name), proposed, accepted) is { } fault)
                    faults.Add(fault);
        }
        return faults;
    }

    /// <summary>Each trial has its own scope, because a scope caches the options that it has read.</summary>
    private SettingsTrial Run(Dictionary<string, string?> values, Action<IServiceProvider> create)
    {
        var scope = services.CreateAsyncScope();
        try
        {
            return SettingsTrial.Run(source, values, () => create(scope.ServiceProvider));
        }
        finally
        {
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    /// <summary>The accepted settings are tried first, because a singleton that a trial creates keeps what it has read.</summary>
    private SettingsFault? Validate(Subject subject, StoredSettings proposed, StoredSettings? accepted)
    {
        var known = accepted is null ? [] : subject.Try(accepted.Values).Reasons;
        var trial = subject.Try(proposed.Values);
        if (trial is { UsedConfiguration: false, Failure: null })
            _independent.Add((subject.Options.Type, subject.Name));
        string[] reasons = [.. trial.Reasons];
        if (reasons.Length == 0 || !trial.UsedConfiguration)
            return null;
        HasSeenFailure = true;
        var before = accepted ?? new([]);
        string[] suspects = [.. proposed.ChangesSince(before).Intersect(RelevantReads(trial), StringComparer.OrdinalIgnoreCase)];
        if (suspects.Length == 0 && accepted is not null && reasons.Except(known).Any())
            suspects = [.. proposed.ChangesSince(before)]; // a binder does not request the keys of a removed section
        if (suspects.Length == 0 && accepted is null && subject.WasRefusedByOwnValidator(trial))
            Incomplete.Add((subject.ToString(), SettingsFault.Redact(string.Join("; ", reasons), proposed.Values.Values)));
        if (suspects.Length is > 1 and <= MaxSuspects && subject.WasRefusedByOwnValidator(trial))
        {
            string[] causes = Array.FindAll(suspects, key => reasons.Except(subject.Try(Revert(key, proposed, before)).Reasons).Any());
            suspects = causes.Length > 0 ? causes : suspects;
        }
        return suspects.Length == 0
            ? null
            : new SettingsFault(
                subject.ToString(),
                proposed.EntriesOf(suspects, before),
                SettingsFault.Redact(string.Join("; ", reasons), trial.Reads.Select(proposed.Values.GetValueOrDefault))
            );
    }

    /// <summary>The binder stops at the value that it cannot convert.</summary>
    private static IEnumerable<string> RelevantReads(SettingsTrial trial) =>
        SettingsTrial.IsConversionFailure(trial.Failure) ? trial.Reads.TakeLast(1) : trial.Reads;

    private static Dictionary<string, string?> Revert(string key, StoredSettings proposed, StoredSettings before)
    {
        var values = new Dictionary<string, string?>(proposed.Values, proposed.Values.Comparer);
        if (before.Values.TryGetValue(key, out string? earlier))
            values[key] = earlier;
        else
            values.Remove(key);
        return values;
    }

    /// <summary>The options of one type and name.</summary>
    private sealed record Subject(SettingsValidator Validator, OptionsType Options, string Name)
    {
        public SettingsTrial Try(Dictionary<string, string?> values) => Validator.Run(values, scoped => Options.Create(scoped, Name));

        /// <summary>Determines whether the trial reached its last step. All dependencies exist then, so more trials create none.</summary>
        public bool WasRefusedByOwnValidator(SettingsTrial trial) =>
            trial.Failure is OptionsValidationException invalid && invalid.OptionsType == Options.Type && invalid.OptionsName == Name;

        public override string ToString() => Name.Length == 0 ? Options.Type.Name : $"{Options.Type.Name} \"{Name}\"";
    }
}

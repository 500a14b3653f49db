using System.Globalization;

namespace Quorate;

/// <summary>A setting as somebody wrote it.</summary>
/// <param name="Name">Its name, without what only the place needs (QUORATE_).</param>
/// <param name="Value">Its value.</param>
/// <param name="Source">The place, as a message names it: `--set`, `the environment`, `c.json line 3`.</param>
/// <param name="Written">The name as it is written there, where that is another one.</param>
internal readonly record struct GivenSetting(string Name, string Value, string Source, string Written = "")
{
    public string Shown => Written.Length > 0 ? Written : Name;
}

/// <summary>Something that is to be said about the settings, and does not keep a member from starting.</summary>
/// <param name="Level">Of the log: 1 information, 2 warning.</param>
/// <param name="Text">One line.</param>
internal readonly record struct SettingNotice(int Level, string Text);

/// <summary>
/// The one way in for settings: puts what files, the environment, flags and .NET's configuration say into options. Layer by layer, and a
/// later layer wins. Throws <see cref="QuorateConfigurationException"/> with one line that names the setting, its value and its place.
/// </summary>
/// <param name="options">What is filled.</param>
/// <param name="embedded">The member lives in an application, and settings of `quorate serve` mean nothing.</param>
internal sealed class SettingsReader(QuorateOptions options, bool embedded = false)
{
    private readonly List<(Setting Setting, GivenSetting Given)> _taken = [];
    private readonly List<SettingNotice> _notices = [];
    private readonly List<string> _needless = [], _encryption = [], _login = [], _revocation = [], _audit = [], _ofServe = [];

    /// <summary>Settings of one rank: one of them given twice with two values is an error, since nobody could say which counts.</summary>
    /// <param name="layer">They.</param>
    /// <param name="isOurs">Everything in this layer is meant for us, so an unknown name is an error. In the environment it is a warning:
    /// images and orchestrators put names there.</param>
    public void Take(IEnumerable<GivenSetting> layer, bool isOurs = true)
    {
        int before = _taken.Count;
        foreach (var given in Join("labels", Join("members", QuorateOptions.JoinGroups(layer))))
        {
            if (Settings.Find(given.Name) is not { } setting) TakeUnknown(given, isOurs);
            else if (embedded && setting.OfServe) _ofServe.Add(given.Shown);
            else if (IsLeftEmpty(setting, given)) Say(2, $"{given.Shown} is empty ({given.Source}): it stays {setting.Show(options)}");
            else
            {
                Refuse(setting, _taken.Skip(before).FirstOrDefault(t => t.Setting == setting).Given, given);
                if (SettingValues.Plain(given.Value).Length == 0) WarnOfEmpty(setting, given);
                if (setting.Put(options, given.Value) is { } wrong)
                    throw new QuorateConfigurationException($"{given.Shown}: '{given.Value}' ({given.Source}) {wrong}");
                _taken.Add((setting, given));
            }
        }
    }

    /// <summary>Somebody has set it, in any layer.</summary>
    public bool IsGiven(string name) => _taken.Exists(taken => taken.Setting.Name == name);

    /// <summary>Something else that the member is to log about its settings.</summary>
    public void Add(string notice) => Say(2, notice);

    /// <summary>Warns of known settings that were written beside the section Quorate, where they have no effect.</summary>
    public void Ignore(IEnumerable<GivenSetting> outside)
    {
        foreach (var given in outside.Where(static g => Settings.Find(g.Name) is not null))
            Say(2, $"{given.Shown} ({given.Source}) is ignored, because it is outside the section Quorate: move it into that section");
    }

    /// <summary>Checks the whole. A refusal says where the value was written.</summary>
    public void Check()
    {
        if (options.Check() is { } wrong) throw new QuorateConfigurationException(wrong + PlaceOf(wrong));
    }

    /// <summary>Leaves in the options what is to be said about them: the member logs it.</summary>
    public void Finish()
    {
        var members = _taken.LastOrDefault(t => t.Setting.Name == "members");
        if (members.Setting is not null && options.Members.Length + options.Keys.Length == 0)
            Say(2, $"members is empty ({members.Given.Source}): this member is a cluster of its own");
        Say(1, _needless, "of ZooKeeper: no effect here");
        Say(2, _encryption, "of ZooKeeper: no effect here, and nothing is encrypted by it: docs/security.md says what is");
        Say(2, _login, "of ZooKeeper: no effect here: clients log in by address or password only, and are served without either");
        Say(2, _revocation, "of ZooKeeper: no effect here: a revoked certificate is accepted until it expires (docs/security.md)");
        Say(2, _audit, "of ZooKeeper: no effect here: set auditLog=FILE to keep an audit log");
        Say(1, _ofServe, "of `quorate serve`: no effect in an application, which has its own logging and its own way to start");
        options.Notices = [.. options.Notices, .. _notices];
    }

    private void TakeUnknown(in GivenSetting given, bool isOurs)
    {
        if (ZooKeeperSettings.Instead(given.Name) is { } instead)
        {
            if (isOurs) throw new QuorateConfigurationException($"{given.Shown} ({given.Source}) has another name here: {instead}");
            Say(2, $"{given.Shown} ({given.Source}) has another name here, and it is ignored: {instead}");
            return;
        }
        switch (ZooKeeperSettings.Find(given.Name))
        {
            case ZooKeeperSetting.Needless: _needless.Add(given.Shown); return;
            case ZooKeeperSetting.Encryption: _encryption.Add(given.Shown); return;
            case ZooKeeperSetting.Login: _login.Add(given.Shown); return;
            case ZooKeeperSetting.Revocation: _revocation.Add(given.Shown); return;
            case ZooKeeperSetting.Audit: _audit.Add(given.Shown); return;
            default: break;
        }
        string? near = Settings.Nearest(given.Name, Settings.All.Select(s => s.Name))
            ?? Settings.Nearest(given.Name, ZooKeeperSettings.All);
        if (near is not null && !isOurs) near = Setting.EnvironmentNameOf(near);
        string what = $"there is no setting '{given.Shown}' ({given.Source})", hint = near is null ? "" : $"; did you mean {near}?";
        if (isOurs) throw new QuorateConfigurationException(what + hint);
        Say(2, $"{what}, and it is ignored{hint}");
    }

    /// <summary>
    /// members may be a list of ID=HOST:PORT, or an object of ID: HOST:PORT, and labels the same of KEY=VALUE. Both arrive here as names
    /// behind a dot or a colon.
    /// </summary>
    private static IEnumerable<GivenSetting> Join(string name, IEnumerable<GivenSetting> layer)
    {
        var parts = new List<GivenSetting>();
        foreach (var given in layer)
        {
            if (IsPartOf(name, given.Name)) parts.Add(given);
            else yield return given;
        }
        if (parts.Count == 0) yield break;
        var texts = parts.Select(p =>
            p.Value.Contains('=', StringComparison.Ordinal) ? p.Value : p.Name[(name.Length + 1)..] + "=" + p.Value);
        yield return parts[0] with { Name = name, Written = "", Value = string.Join(',', texts) };
    }

    private static bool IsPartOf(string name, string given) =>
        given.Length > name.Length + 1 && given.StartsWith(name, StringComparison.OrdinalIgnoreCase)
            && given[name.Length] is '.' or ':' or '_'
            && (name != "members" || char.IsAsciiDigit(given[^1]));

    /// <summary>
    /// `QUORATE_STORAGE=` is what a script or a template writes when it has no value. A flag that is empty was typed, and is judged as it
    /// is. Otherwise an empty value replaces neither a default nor a security setting.
    /// </summary>
    private bool IsLeftEmpty(Setting setting, in GivenSetting given)
    {
        bool protects = SecuritySettings.Has(setting);
        Mutants.Swap(Mutant.EmptySettingClearsSecurity, ref protects, false);
        return SettingValues.Plain(given.Value).Length == 0 && !given.Source.StartsWith("--", StringComparison.Ordinal)
            && setting.Get(protects ? options : new QuorateOptions()).Length > 0;
    }

    /// <summary>Warns of an empty value that takes effect, if it clears an earlier value or leaves a protection off.</summary>
    private void WarnOfEmpty(Setting setting, in GivenSetting given)
    {
        if (SecuritySettings.EffectOfEmpty(setting) is { } effect) Say(2, $"{given.Shown} is empty ({given.Source}): {effect}");
        else if (setting.Get(options).Length > 0) Say(2, $"{given.Shown} is empty ({given.Source}): it clears {setting.Show(options)}");
    }

    private static void Refuse(Setting setting, in GivenSetting before, in GivenSetting given)
    {
        if (before.Name is null || SettingValues.Plain(before.Value) == SettingValues.Plain(given.Value)) return;
        var (first, second) = setting.IsSecret ? ("one value", "another") : ($"'{before.Value}'", $"'{given.Value}'");
        throw new QuorateConfigurationException(
            $"{given.Shown} is given twice: {first} ({before.Shown}, {before.Source}) "
            + $"and {second} ({given.Shown}, {given.Source}); leave one of them");
    }

    /// <summary>Where the value was written that a check refuses; nothing for flags, which the caller has before the eyes.</summary>
    private string PlaceOf(string wrong)
    {
        string name = wrong.Split(':')[0];
        var given = _taken.LastOrDefault(t => t.Setting.Name == name).Given;
        return given.Name is null || given.Source.StartsWith("--", StringComparison.Ordinal) ? ""
            : string.Create(CultureInfo.InvariantCulture, $" ({given.Source})");
    }

    private void Say(int level, string text) => _notices.Add(new SettingNotice(level, text));

    private void Say(int level, List<string> names, string what)
    {
        if (names.Count > 0) Say(level, $"{string.Join(", ", names)}: {(names.Count == 1 ? "a setting" : "settings")} {what}");
    }
}

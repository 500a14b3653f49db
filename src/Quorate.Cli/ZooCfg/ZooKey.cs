namespace Quorate.Cli.ZooCfg;

/// <summary>How Quorate treats a ZooKeeper setting.</summary>
internal enum ZooKeyKind : byte
{
    Honored,
    NoEffect,

    /// <summary>Stops the start if the value requests a protection that Quorate cannot provide.</summary>
    Security,
}

/// <summary>Where ZooKeeper reads a setting.</summary>
internal enum ZooKeyScope : byte
{
    /// <summary>From zoo.cfg, or else from <c>-Dzookeeper.KEY</c>.</summary>
    Property,

    /// <summary>Only from zoo.cfg.</summary>
    File,

    /// <summary>Only from <c>-DKEY</c>.</summary>
    Jvm,
}

/// <summary>A row of <see cref="ZooKeys"/>.</summary>
/// <param name="Names">The keys. A final <c>*</c> matches any suffix.</param>
/// <param name="About">The effect or, for a security setting, the reason for a refusal with advice.</param>
internal sealed record ZooKey(string[] Names, ZooKeyKind Kind, ZooKeyScope Scope, string About)
{
    /// <summary>Gets the test of whether a value stops the start, given the member's final options.</summary>
    public Func<ZooEntry, QuorateOptions, bool>? Refuses { get; init; }

    /// <summary>Gets the test of whether a value is logged as a warning, because clients or operators can notice its absence.</summary>
    public Func<ZooEntry, bool>? Warns { get; init; }

    /// <summary>Gets whether the member is less secure if this setting is missed.</summary>
    public bool Protects { get; init; }

    public bool Matches(string key)
    {
        foreach (string name in Names)
            if (name.EndsWith('*') ? key.AsSpan().StartsWith(name.AsSpan(..^1)) : name == key)
                return true;
        return false;
    }
}

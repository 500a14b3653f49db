using System.Reflection;
using Xunit.Sdk;

namespace Quorate.TestKit;

/// <summary>Passes the names of releases to a theory that needs their builds, and skips it if a build is missing.</summary>
public abstract class ReleaseDataAttribute : DataAttribute
{
    private readonly EarlierRelease[] _releases;

    private protected ReleaseDataAttribute(IEnumerable<EarlierRelease> releases)
    {
        _releases = [.. releases];
        if (_releases.FirstOrDefault(static release => !release.IsBuilt) is { } missing)
            Skip = $"needs a build of {missing.Name} (tests/build-release {missing.Name})";
    }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) =>
        _releases.Select(static release => new object[] { release.Name });
}

/// <summary>Passes the newest release, which is the only one that <c>./test --all</c> builds.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NewestReleaseAttribute() : ReleaseDataAttribute([EarlierRelease.Newest]);

/// <summary>Passes each release that has a client, except for the newest. The theory needs the trait <c>Tier=Full</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OlderReleasesAttribute()
    : ReleaseDataAttribute(EarlierRelease.All.SkipLast(1).Where(static release => release.HasClient));

/// <summary>Passes one specific release. The theory needs the trait <c>Tier=Full</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NamedReleaseAttribute(string name) : ReleaseDataAttribute([EarlierRelease.Named(name)])
{
    public string Name { get; } = name;
}

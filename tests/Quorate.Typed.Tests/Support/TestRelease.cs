using Quorate.Runtime.Membership;

namespace Quorate.Typed.Tests.Support;

/// <summary>The release that a <see cref="TypedMember"/> imitates.</summary>
/// <param name="Level">The highest level that it announces.</param>
internal sealed record TestRelease(RulesLevel Level, RollbackOptions Rollback)
{
    public bool IsLatest => Level == RulesLevel.Latest;

    public ulong Features => MemberFeatures.AllRules & (MemberFeatures.Of(Level + 1) - 1);

    /// <summary>Imitates an earlier release, which never goes beyond its own level.</summary>
    public static TestRelease Earlier(RulesLevel level) => new(level, new(RollbackOptions.Hold, level));

    public static TestRelease Latest(long windowMicros, RulesLevel floor = Releases.Of040) =>
        new(RulesLevel.Latest, new(windowMicros, floor));
}

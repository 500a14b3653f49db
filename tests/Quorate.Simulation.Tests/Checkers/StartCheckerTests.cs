using Quorate.Simulation.Checkers;
using Quorate.Simulation.Faults;
using Quorate.Storage;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>Verifies that the checker detects each outcome of a member's start that the damage to its disk does not justify.</summary>
public class StartCheckerTests
{
    private static readonly IReadOnlyList<StorageDamage> None = [],
        One = [new StorageDamage("0000000000000001.segment", 4096, 0, 7, 7, "entries 7 to 7 of term 1 are damaged")];

    private static void AssertViolates(string invariant, Action act) =>
        Assert.Equal(invariant, Assert.Throws<BreachException>(act).Promise);

    [Theory]
    [InlineData(Harm.None, true)]
    [InlineData(Harm.OneCopy, true)]
    [InlineData(Harm.Entries, true)]
    [InlineData(Harm.Headers, false)]
    [InlineData(Harm.Identity, false)]
    [InlineData(Harm.Disk, true)]
    public void A_member_may_refuse_to_start_only_after_unrecoverable_damage(Harm harm, bool isViolation)
    {
        if (isViolation)
            AssertViolates("RefusesOnlyDamage", () => StartChecker.Refused("n1", harm, "both slots are bad"));
        else
            StartChecker.Refused("n1", harm, "both slots are bad");
    }

    [Theory]
    [InlineData(Harm.None, true)]
    [InlineData(Harm.OneCopy, true)]
    [InlineData(Harm.Entries, false)]
    [InlineData(Harm.Headers, false)]
    public void A_disk_that_lost_nothing_reports_no_damage(Harm harm, bool isViolation)
    {
        StartChecker.Started("n1", harm, None, fresh: false, full: false);
        if (isViolation)
            AssertViolates("DamageIsNamed", () => StartChecker.Started("n1", harm, One, fresh: false, full: false));
        else
            StartChecker.Started("n1", harm, One, fresh: false, full: false);
    }

    [Theory]
    [InlineData(Harm.None, true)]
    [InlineData(Harm.OneCopy, true)]
    [InlineData(Harm.Entries, true)]
    [InlineData(Harm.Headers, false)]
    [InlineData(Harm.Disk, false)]
    public void A_member_keeps_its_directory_id_unless_the_damage_explains_a_new_one(Harm harm, bool isViolation)
    {
        foreach (bool full in (bool[])[false, true])
        {
            if (isViolation)
                AssertViolates("DirectoryKept", () => StartChecker.Started("n1", harm, None, fresh: true, full));
            else
                StartChecker.Started("n1", harm, None, fresh: true, full);
        }
    }
}

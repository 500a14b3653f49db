#if MUTANTS
namespace Quorate.Cli.Tests;

/// <summary>Plants a bug in the security settings, and requires that a test which passes without it fails.</summary>
[Trait("Category", "Mutants")]
public class SettingsMutantTests
{
    [Fact]
    public void A_test_finds_an_empty_variable_that_clears_the_users() => PlantedBug.AssertCaught(Mutant.EmptySettingClearsSecurity, () =>
        {
            using var tests = new SecuritySettingsTests();
            tests.An_empty_variable_does_not_replace_a_security_setting("users");
        });
}
#endif

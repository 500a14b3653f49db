namespace Quorate.Browser.Tests.Shell;

/// <summary>Checks the console's code without running it.</summary>
public sealed class ConsoleCodeTests
{
    [NeedsFact(Needs.Npm)]
    public void The_code_passes_the_type_checker_and_the_linter() =>
        ChildProcess.Run([Checkout.PathOf("tests/check-console")], seconds: 600).AssertSuccess();
}

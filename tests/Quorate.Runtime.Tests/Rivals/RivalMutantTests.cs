#if MUTANTS
using System.Reflection;
using System.Text.RegularExpressions;
using Quorate.Runtime.Joining;

namespace Quorate.Runtime.Tests.Rivals;

/// <summary>Requires that the enumerations catch every bug that is planted in <see cref="RivalRules"/>.</summary>
[Trait("Category", "Mutants")]
public partial class RivalMutantTests
{
    public static TheoryData<Mutant> Planted =>
        [
            .. Hook()
                .Matches(File.ReadAllText(Checkout.PathOf("src/Core/Quorate.Runtime/Joining/Rivals/RivalRules.cs")))
                .Select(static hook => Enum.Parse<Mutant>(hook.Value))
                .Append(Mutant.GoneClusterDisplacesRecovery),
        ];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_an_enumeration(Mutant mutant) => PlantedBug.AssertFails(mutant, static () =>
        {
            RunAll(new NamesakeRulesTests());
            RunAll(new ListRulesTests());
        });

    private static void RunAll(object tests)
    {
        foreach (var test in tests.GetType().GetMethods().Where(static method => method.IsDefined(typeof(FactAttribute))))
            test.CreateDelegate<Action>(tests)();
    }

    [GeneratedRegex(@"(?<=\(Mutant\.)\w+")]
    private static partial Regex Hook();
}
#endif

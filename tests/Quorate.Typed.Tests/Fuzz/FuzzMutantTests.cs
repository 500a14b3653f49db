#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>Checks that a planted bug fails the fuzz test that passes without it.</summary>
[Trait("Category", "Mutants")]
public class FuzzMutantTests
{
    [Fact]
    public void Trusting_the_serving_time_of_a_byzantine_member_ends_sessions_early() =>
        PlantedBug.AssertFails(
            Mutant.PbftServingTimeTrusted,
            static () => new LinkFuzzTests().With_pbft_one_member_cannot_change_when_sessions_expire(long.MaxValue),
            static e => e is NotNullException
        );
}
#endif

#if MUTANTS
namespace Quorate.Tests.Security;

/// <summary>Plants bugs in HTTP access and TLS, and requires that a test which passes without each one fails.</summary>
[Trait("Category", "Mutants")]
public class SecurityMutantTests
{
    [Fact]
    public void A_test_finds_HTTP_requests_that_skip_the_gate() => PlantedBug.AssertCaught(Mutant.HttpSkipsGate, () =>
        {
            using var tests = new HttpAccessTests();
            tests.Each_route_is_allowed_exactly_with_its_permission_and_each_write_is_audited("no key", false, "");
        });

    [Fact]
    public void A_test_finds_a_trusted_certificate_of_an_unlisted_authority() =>
        PlantedBug.AssertCaught(Mutant.AnyRootTrusted, new CertificateChainTests().Only_a_chain_through_a_listed_authority_is_trusted);
}
#endif

namespace Quorate.Interop.Tests.Authentication;

/// <summary>Checks SASL logins with PBFT, whose members have fixed, short timeouts.</summary>
[Collection(Exclusive.Name), Trait("Category", "Exclusive"), Trait("Tier", "Full")]
public sealed class PbftLoginTests
{
    [NeedsFact(Needs.KazooSasl)]
    public void Kazoo_logs_in_at_a_new_cluster_that_lacks_a_member()
    {
        using var logins = new LoginTests();
        logins.LogInWithoutOneMember("pbft", 4);
    }

    [NeedsFact(Needs.Kerberos)]
    public void Kazoo_logs_in_with_Kerberos()
    {
        using var logins = new KerberosTests();
        logins.LogInWithPbft();
    }
}

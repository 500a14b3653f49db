using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Simulation.Signatures;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Tests.Signatures;

public class SimSignaturesTests
{
    private static readonly Signer s_one = new(new ReplicaId(1), 11),
        s_two = new(new ReplicaId(2), 12);

    private sealed class SignWork(int number, List<int> log) : SignatureWork
    {
        public ReadOnlyMemory<byte> Signature { get; private set; }

        public override void Run(IKeys keys)
        {
            log.Add(number);
            Signature = keys.Sign(Digest.Of([(byte)number]));
        }
    }

    private sealed class VerifyWork(SignatureClaim claim) : SignatureWork
    {
        public bool Holds { get; private set; }

        public override void Run(IKeys keys) => Holds = keys.Verify(claim);
    }

    [Fact]
    public void Work_items_take_time_and_complete_in_order_and_wake_the_owner()
    {
        var schedule = new Schedule();
        int wakeUps = 0;
        var log = new List<int>();
        var issuer = new SimKeyIssuer(1);
        var signatures = new SimSignatures(issuer, issuer.New(), s_one, schedule, () => wakeUps++, 1);
        for (int i = 0; i < 20; i++)
            signatures.Submit(new SignWork(i, log));
        Assert.False(signatures.TryComplete(out _));
        Assert.Empty(log);
        int taken = 0;
        while (taken < 20)
        {
            int before = wakeUps;
            while (wakeUps == before)
                Assert.True(schedule.Step(10_000_000));
            while (signatures.TryComplete(out _))
                taken++;
        }
        Assert.Equal(Enumerable.Range(0, 20), log);
    }

    [Fact]
    public void A_signature_is_valid_only_for_its_signer_and_its_digest()
    {
        var schedule = new Schedule();
        var issuer = new SimKeyIssuer(1);
        PublicKey first = issuer.New(),
            second = issuer.New();
        SimSignatures one = new(issuer, first, s_one, schedule, () => { }, 1),
            two = new(issuer, second, s_two, schedule, () => { }, 2);
        one.AddKey(s_two, second);
        var signed = new SignWork(7, []);
        two.Submit(signed);
        schedule.Step(1_000);
        Assert.True(two.TryComplete(out _));
        foreach (
            var (claim, holds) in new[]
            {
                (new SignatureClaim(s_two, Digest.Of([7]), signed.Signature), true),
                (new SignatureClaim(s_one, Digest.Of([7]), signed.Signature), false),
                (new SignatureClaim(s_two, Digest.Of([8]), signed.Signature), false),
                (new SignatureClaim(new Signer(default, 12), Digest.Of([7]), signed.Signature), true),
                (new SignatureClaim(s_two, Digest.Of([7]), new byte[64]), false),
                (new SignatureClaim(new Signer(new ReplicaId(2), 13), Digest.Of([7]), signed.Signature), false),
            }
        )
        {
            var verification = new VerifyWork(claim);
            one.Submit(verification);
            schedule.Step(schedule.NowMicros + 1_000);
            Assert.True(one.TryComplete(out _));
            Assert.Equal(holds, verification.Holds);
        }
    }
}

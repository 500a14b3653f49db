using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Simulation.Signatures;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Tests.Signatures;

public class SimSignaturesTests
{
    private static readonly Signer s_one = new(new ReplicaId(1), 11),
        s_two = new(new ReplicaId(2), 12);

    private sealed class Note(int number, List<int> log) : SignatureWork
    {
        public ReadOnlyMemory<byte> Signature { get; private set; }

        public override void Run(IKeys keys)
        {
            log.Add(number);
            Signature = keys.Sign(Digest.Of([(byte)number]));
        }
    }

    private sealed class Ask(SignatureClaim claim) : SignatureWork
    {
        public bool Holds { get; private set; }

        public override void Run(IKeys keys) => Holds = keys.Verify(claim);
    }

    [Fact]
    public void Works_take_their_time_come_back_in_order_and_ring_the_bell()
    {
        var schedule = new Schedule();
        int rung = 0;
        var log = new List<int>();
        var mint = new SimKeyIssuer(1);
        var door = new SimSignatures(mint, mint.New(), s_one, schedule, () => rung++, 1);
        for (int i = 0; i < 20; i++)
            door.Submit(new Note(i, log));
        Assert.False(door.TryComplete(out _));
        Assert.Empty(log);
        int taken = 0;
        while (taken < 20)
        {
            int before = rung;
            while (rung == before)
                Assert.True(schedule.Step(10_000_000));
            while (door.TryComplete(out _))
                taken++;
        }
        Assert.Equal(Enumerable.Range(0, 20), log);
    }

    [Fact]
    public void Nobody_signs_for_another()
    {
        var schedule = new Schedule();
        var mint = new SimKeyIssuer(1);
        PublicKey first = mint.New(),
            second = mint.New();
        SimSignatures one = new(mint, first, s_one, schedule, () => { }, 1),
            two = new(mint, second, s_two, schedule, () => { }, 2);
        one.AddKey(s_two, second);
        var said = new Note(7, []);
        two.Submit(said);
        schedule.Step(1_000);
        Assert.True(two.TryComplete(out _));
        foreach (
            var (claim, holds) in new[]
            {
                (new SignatureClaim(s_two, Digest.Of([7]), said.Signature), true),
                (new SignatureClaim(s_one, Digest.Of([7]), said.Signature), false),
                (new SignatureClaim(s_two, Digest.Of([8]), said.Signature), false),
                (new SignatureClaim(new Signer(default, 12), Digest.Of([7]), said.Signature), true),
                (new SignatureClaim(s_two, Digest.Of([7]), new byte[64]), false),
                (new SignatureClaim(new Signer(new ReplicaId(2), 13), Digest.Of([7]), said.Signature), false),
            }
        )
        {
            var ask = new Ask(claim);
            one.Submit(ask);
            schedule.Step(schedule.NowMicros + 1_000);
            Assert.True(one.TryComplete(out _));
            Assert.Equal(holds, ask.Holds);
        }
    }
}

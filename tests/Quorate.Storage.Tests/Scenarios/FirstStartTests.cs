using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>Interrupts the first start at every disk operation (storage.md §6.1).</summary>
public class FirstStartTests
{
    [Fact]
    public void An_interrupted_first_start_never_changes_a_used_directory_id_or_repeats_a_run()
    {
        for (int after = 0; after < 60; after++)
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true, seed: (ulong)after + 1);
            ulong directory = 0,
                run = 0;
            for (int again = 0; again < 3; again++)
            {
                member.Sim!.CrashAfter(again < 2 ? after : long.MaxValue);
                try
                {
                    member.Open();
                    if (directory != 0)
                        Assert.Equal(directory, member.Store.Identity.Directory); // a directory id never changes once it was used
                    directory = member.Store.Identity.Directory;
                    Assert.True(member.Store.Identity.Run > run, "a run was used twice");
                    run = member.Store.Identity.Run;
                }
                catch (SimCrash)
                {
                    Assert.True(again < 2);
                }
                if ((after + again) % 2 == 0)
                    member.Sim.Crash();
                else
                    member.Sim.Kill();
            }
            Assert.NotEqual(0ul, directory);
        }
    }
}

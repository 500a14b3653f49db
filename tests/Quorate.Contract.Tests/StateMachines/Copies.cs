using System.Security.Cryptography;
using Quorate.TestKit.Application;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>Opens and checks copies of <see cref="Registers"/>, in this process and in others.</summary>
internal static class Copies
{
    public static Task<QuorateStateMachine<Registers>> OpenAsync(this QuorateGroup group) =>
        group.OpenStateMachineAsync<Registers>(Registers.Name).WaitAsync(Wait.Timeout);

    public static async Task<StateMachineInfo> InfoAsync(this QuorateGroup group) =>
        (await group.GetStateMachineInfoAsync(Registers.Name))!;

    /// <summary>Starts an application whose session ends soon after a kill or a pause.</summary>
    public static TestApplication Start(string servers, params (string, string)[] environment) =>
        new(new MisbehavingHost(), environment, $"ConnectionStrings:quorate={servers};sessionTimeout=4s");

    /// <summary>Stores bytes that cannot be compressed.</summary>
    public static Task PutAsync(this QuorateStateMachine<Registers> copy, int key, int bytes) =>
        copy.ExecuteAsync(new PutBlob(key, RandomNumberGenerator.GetBytes(bytes)));

    public static async Task AssertCountsAsync(this TestApplication application, int blobs, int writes)
    {
        await application.RunAsync("machine count");
        Assert.Equal(
            $"{blobs} blobs, {writes} writes",
            application.Process.Output.Split('\n').Last(static line => line.EndsWith(" writes"))
        );
    }

    /// <summary>Waits until this many copies are open, are healthy, and have the state of the newest snapshot.</summary>
    public static Task UntilCopiesAgreeAsync(this QuorateGroup group, int count)
    {
        StateMachineInfo? info = null;
        return Wait.UntilAsync(
            async () =>
                (info = await group.InfoAsync()) is { Mismatch: null, Snapshots: [.., var newest] }
                && info.Copies.Count(copy => copy.Problem is null && copy.ComparedPosition == newest.Position) == count,
            $"{count} copies agree",
            details: () => string.Join<object>('\n', [info!, .. info!.Copies, .. info.Snapshots])
        );
    }
}

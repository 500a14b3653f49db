using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Shell;

namespace Quorate.Client.Tests.Tls;

/// <summary>What the client's callers see when the users of a real member change.</summary>
[Trait("Tier", "Slow")]
public sealed class RevocationTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_removed_user_loses_its_lock_before_it_passes_on_and_a_narrowed_user_loses_only_its_follow()
    {
        using var authority = new Authority();
        string secret = UserLine.SecretOf("right"), others = "anyone - read=* write=* hold=*\n";
        string file = authority.Write("users", $"{others}ann {secret} hold=*\nbob {secret} read=* hold=*\n");
        await using var member = new QuorateMember(new QuorateOptions
        {
            Data = Path.Join(authority.Directory, "data"), Storage = "memory", ZooKeeper = "127.0.0.1:0", Users = file,
        }, NullLogger.Instance);
        member.Start();
        await member.Serving.WaitAsync(s_limit);
        await using var ann = QuorateClient.Create(member.ZooKeeper + ";user=ann;password=right;sessionTimeout=00:00:04");
        await using var bob = QuorateClient.Create(member.ZooKeeper + ";user=bob;password=right;sessionTimeout=00:00:30");
        await using var anyone = QuorateClient.Create(member.ZooKeeper);
        using var limit = new CancellationTokenSource(s_limit);
        await using var ofAnn = await ann.GetLock("a").AcquireAsync(limit.Token);
        await using var ofBob = await bob.GetLock("b").AcquireAsync(limit.Token);
        await anyone.GetMap<string, string>("orders").SetAsync("k", "v");
        await using var follow = bob.GetMap<string, string>("orders").FollowAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await follow.MoveNextAsync());

        await File.WriteAllTextAsync(file, $"{others}bob {secret}\n");

        await Assert.ThrowsAsync<QuorateNotAllowedException>(async () =>
        {
            while (await follow.MoveNextAsync()) { }
        });
        await using (await anyone.GetLock("a").AcquireAsync(limit.Token)) Assert.False(ofAnn.IsHeld);
        Assert.True(ofBob.IsHeld);
        await ofBob.DisposeAsync();
        await using (await anyone.GetLock("b").AcquireAsync(limit.Token)) Assert.False(ofBob.IsHeld);
    }
}

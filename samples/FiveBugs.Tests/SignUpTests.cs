using Quorate;

namespace FiveBugs.Tests;

/// <summary>Registers a user, who gets one voucher.</summary>
internal sealed class SignUps(QuorateClient quorate, Action<string> sendVoucher)
{
    private readonly QuorateSet<string> _users = quorate.GetSet<string>("users");

    // Wrong: the callback runs again after a conflict, and its side effect is not rolled back.
    public Task RegisterAsync(string user) =>
        quorate.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                if (await transaction.ContainsAsync(_users, user, cancellationToken))
                    return;
                transaction.Add(_users, user);
                sendVoucher(user);
            }
        );

    // Correct: the transaction only queues the voucher. A worker sends it, as in PaymentTests.cs.
    public Task RegisterAndQueueAsync(string user) =>
        quorate.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                if (await transaction.ContainsAsync(_users, user, cancellationToken))
                    return;
                transaction.Add(_users, user);
                transaction.Add(quorate.GetWorkQueue<string>("vouchers"), user);
            }
        );
}

public sealed class SignUpTests() : BugTests(QuorateFaults.RepeatedCallback)
{
    protected override async Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected)
    {
        var sent = new List<string>();
        await using var quorate = cluster.Connect();
        var signUps = new SignUps(quorate, sent.Add);

        await cluster.RetryAsync(() => isCorrected ? signUps.RegisterAndQueueAsync("ada") : signUps.RegisterAsync("ada"));

        long queued = await cluster.ConnectWithoutFaults().GetWorkQueue<string>("vouchers").CountAsync();
        Assert.Equal(1, sent.Count + queued);
    }
}

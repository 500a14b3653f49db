using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Protocols.CasPaxos;
using Quorate.Shell;

namespace Quorate.Release.Tests.Data;

/// <summary>Checks that every member of a register group finds all registers that an earlier release acknowledged.</summary>
public class RegisterDataTests
{
    private sealed record Register(string Value, long Version);

    private sealed record RecordedRegisters(int Members, string[] Arguments, Dictionary<string, Register> Registers);

    public static TheoryData<string, string> Groups => Recorded.Files("registers", ".tar.xz");

    [Theory, MemberData(nameof(Groups))]
    public async Task A_register_group_keeps_the_registers_of_an_earlier_release(string release, string name)
    {
        var recorded = Recorded.ReadJson<RecordedRegisters>(release, $"registers/{name}.json");
        await using var directories = new EmbeddedCluster();
        var options = directories.Unpack(Recorded.PathOf(release, $"registers/{name}.tar.xz"), recorded.Members, recorded.Arguments);
        RegisterGroup[] members = [.. options.Select(static own => new RegisterGroup(own, NullLogger.Instance))];
        try
        {
            foreach (var member in members)
                member.Start();
            await Task.WhenAll(members.Select(static member => member.Serving)).WaitAsync(Wait.Timeout);
            foreach (var member in members)
            foreach (var (key, register) in recorded.Registers)
                Assert.Equal((key, register), (key, await ReadAsync(member, key)));
            await AssertHistoryContinuesAsync(members, recorded.Registers);
        }
        finally
        {
            await Task.WhenAll(members.Select(static member => member.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Checks that a deleted register stays deleted, and that a write gets a higher version.</summary>
    private static async Task AssertHistoryContinuesAsync(RegisterGroup[] members, Dictionary<string, Register> recorded)
    {
        Assert.False(recorded.ContainsKey("r00"));
        Assert.Null(await ReadAsync(members[0], "r00"));
        var (key, register) = recorded.First();
        var change = new RegisterChange(ChangeKind.WriteIf, key, Payload.Of("new"u8.ToArray()), register.Version);
        var (answer, written) = await members[1].ChangeAsync(change);
        Assert.Equal((AnswerKind.Value, RegisterOutcome.Done), (answer, written!.Outcome));
        Assert.InRange(written.Version, register.Version + 1, long.MaxValue);
        Assert.Equal(new Register("new", written.Version), await ReadAsync(members[2], key));
    }

    /// <summary>Reads a register, or returns null if it does not exist.</summary>
    private static async Task<Register?> ReadAsync(RegisterGroup member, string key)
    {
        var (answer, read) = await member.ChangeAsync(new RegisterChange(ChangeKind.Read, key));
        Assert.Equal(AnswerKind.Value, answer);
        return read!.Outcome == RegisterOutcome.NotFound ? null : new Register(Encoding.UTF8.GetString(read.Value.Span), read.Version);
    }
}

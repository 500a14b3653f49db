using System.Text;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

[Trait("Tier", "Slow")]
public sealed class ExportFailoverTests
{
    [Theory]
    [InlineData("default")]
    [InlineData("/app")]
    public async Task Each_entry_is_copied_once_and_in_order_while_every_member_restarts(string place)
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.Connect(configure: o => o.SessionTimeout = TimeSpan.FromSeconds(10));
        // The newest rules take effect with the first command while all members are up, and the restarts can overtake the first batch.
        await client.GetLock("first").RunAsync(static (_, _) => Task.CompletedTask);
        bool isTree = place == "/app";
        string[] body =
        [
            isTree ? """{"path":"/app","sequence":3000}""" : """{"kind":"queue","name":"q"}""",
            .. Enumerable.Range(1_000, 3_000).Select(i => $$"""{{{(isTree ? $"\"path\":\"/app/{i}\"," : "")}}"text":"{{i, 300}}"}"""),
        ];
        byte[] file = Encoding.UTF8.GetBytes(Lines([isTree ? TreeHeader : GroupHeader, .. body, End]));
        using RestartingStream input = new(cluster, pass: 2),
            output = new(cluster, pass: 1);
        input.Write(file, 0, file.Length);
        await Task.Run(() => client.LoadAsync(input, place));
        Assert.Equal(body, Body(await Task.Run(() => client.ExportAsync(place, output))));
        Assert.True(input.HasRestarted && output.HasRestarted);
    }

    /// <summary>Restarts the members in the middle of one pass over the stream.</summary>
    private sealed class RestartingStream(QuorateInMemoryCluster cluster, int pass) : MemoryStream
    {
        private const int Middle = 600_000;

        public bool HasRestarted { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            BeforeTransfer(buffer.Length);
            return base.Read(buffer);
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            BeforeTransfer(buffer.Length);
            base.Write(buffer);
        }

        private void BeforeTransfer(int bytes)
        {
            if (Position >= Middle || Position + bytes < Middle || --pass != 0)
                return;
            for (int member = 1; member <= 3; member++)
                cluster.RestartAsync(member).GetAwaiter().GetResult();
            HasRestarted = true;
        }
    }
}

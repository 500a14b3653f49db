using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;

namespace Quorate.Interop.Tests.Registers;

/// <summary>Runs processes of <c>serve --protocol caspaxos</c>, and sends them HTTP requests.</summary>
internal sealed class RegisterGroup : IDisposable
{
    private readonly string _directory = Scratch.NewDirectory("registers");
    private readonly (int Peer, int Http)[] _ports;
    private readonly ChildProcess?[] _children;

    private readonly int _formed;

    /// <param name="formed">The number of initial members.</param>
    /// <param name="standBy">The number of members that join later. Each lists itself and the members before it.</param>
    public RegisterGroup(int formed, int standBy = 0)
    {
        _formed = formed;
        int members = formed + standBy;
        int[] ports = Ports.Free(members * 2);
        _ports = [.. Enumerable.Range(0, members).Select(i => (ports[i], ports[members + i]))];
        _children = new ChildProcess?[members];

        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) })
        {
            Timeout = TimeSpan.FromSeconds(15),
        };
    }

    public HttpClient Http { get; }
    public int Count => _ports.Length;

    public string Data(int member) => Path.Combine(_directory, member.ToString(CultureInfo.InvariantCulture), "data");

    public IReadOnlyList<string> Command(int member, string protocol = "caspaxos") =>
        [
            TestedCommand.Path,
            "serve",
            "--protocol",
            protocol,
            "--data",
            Data(member),
            "--http",
            "127.0.0.1:" + _ports[member - 1].Http.ToString(CultureInfo.InvariantCulture),
            "--zookeeper",
            "127.0.0.1:0",
            "--set",
            ClusterOptions.SmallSegments,
            "--pid-file",
            Path.Combine(_directory, "pid" + member.ToString(CultureInfo.InvariantCulture)),
            "--id",
            member.ToString(CultureInfo.InvariantCulture),
            "--members",
            string.Join(',', _ports.Take(Math.Max(_formed, member)).Select((p, i) => $"{i + 1}=127.0.0.1:{p.Peer}")),
        ];

    public string PeerAddress(int member) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_ports[member - 1].Peer}");

    public string HttpAddress(int member) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_ports[member - 1].Http}");

    /// <summary>Runs the command, and returns its output.</summary>
    public string Ask(params string[] words)
    {
        var (_, output, error) = TestedCommand.Run(words);
        return (output + error).Trim();
    }

    /// <summary>Waits until each of these members reports exactly these members as voters.</summary>
    public async Task WaitForVotesAsync(params int[] members)
    {
        string[] seen = [];
        await Wait.UntilAsync(
            async () => (seen = await Task.WhenAll(members.Select(VotersAtAsync))).All(voters => voters == string.Join(' ', members)),
            "all members vote",
            details: () => $"{string.Join(" | ", seen)}\n{string.Join('\n', members.Select(LogOf))}"
        );
    }

    private async Task<string> VotersAtAsync(int member)
    {
        using var status = JsonDocument.Parse(await Http.GetStringAsync(Uri(member, "/api/status")));
        return string.Join(
            ' ',
            status
                .RootElement.GetProperty("members")
                .EnumerateArray()
                .Where(m => m.GetProperty("voter").GetBoolean())
                .Select(m => m.GetProperty("id").GetInt32())
        );
    }

    /// <summary>Flips a byte in the oldest record that holds this text.</summary>
    public void DamageRecord(int member, string text)
    {
        foreach (
            string file in Directory.EnumerateFiles(Data(member), "*.segment", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        )
        {
            byte[] bytes = File.ReadAllBytes(file);
            int at = bytes.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(text));
            if (at < 0)
                continue;
            bytes[at] ^= 1;
            File.WriteAllBytes(file, bytes);
            return;
        }
        Assert.Fail($"no record of member {member} holds '{text}'");
    }

    public ChildProcess Start(int member, string protocol = "caspaxos") =>
        _children[member - 1] = ChildProcess.Start(Command(member, protocol));

    public void Kill(int member) => _children[member - 1]!.Kill();

    public string LogOf(int member) => _children[member - 1] is { } c ? c.Output + c.Error : "";

    public void WaitUntilServing(int member) =>
        _children[member - 1]!.WaitUntil(
            () => Deploy.AdminServerTests.Get(HttpAddress(member) + "/health").Status == 200,
            $"member {member} serves"
        );

    public Uri Uri(int member, string path) => new($"http://127.0.0.1:{_ports[member - 1].Http}{path}");

    /// <summary>
    /// Returns the status code, the version and the body. The code is 0 without a response, and the version is 0 if there is none.
    /// </summary>
    public async Task<(int Code, long Version, string Text)> SendAsync(
        HttpMethod method,
        int member,
        string key,
        string? value = null,
        long? version = null,
        (int Client, int Sequence)? number = null
    )
    {
        using var request = new HttpRequestMessage(method, Uri(member, "/registers/" + key));
        if (value is not null)
            request.Content = new StringContent(value);
        if (version == 0)
            request.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        else if (version is { } v)
            request.Headers.IfMatch.Add(new EntityTagHeaderValue($"\"{v}\""));
        if (number is var (client, sequence))
        {
            request.Headers.Add("Quorate-Client", client.ToString(CultureInfo.InvariantCulture));
            request.Headers.Add("Quorate-Sequence", sequence.ToString(CultureInfo.InvariantCulture));
        }
        try
        {
            using var answer = await Http.SendAsync(request);
            return (
                (int)answer.StatusCode,
                answer.Headers.ETag is { } tag ? long.Parse(tag.Tag.Trim('"'), CultureInfo.InvariantCulture) : 0,
                await answer.Content.ReadAsStringAsync()
            );
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or IOException or SocketException)
        {
            // HttpClient does not wrap the SocketException of a connection that is reset right after it was established.
            return (0, 0, e.Message);
        }
    }

    public void Dispose()
    {
        foreach (var child in _children)
            child?.Dispose();
        Http.Dispose();
        Scratch.Remove(_directory);
    }
}

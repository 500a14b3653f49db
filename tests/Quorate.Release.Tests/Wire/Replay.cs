namespace Quorate.Release.Tests.Wire;

/// <summary>Plays the client's part of a .wire file against a member, and checks the member's part.</summary>
internal sealed class Replay(string address) : IDisposable
{
    private readonly Dictionary<string, ReplayedConnection> _connections = [];
    private readonly Dictionary<string, byte[]> _variables = [];

    public void Run(string path)
    {
        foreach (var (index, line) in File.ReadLines(path).Index())
            if (!line.StartsWith('#'))
                Step(line.Split(' '), $"{path}:{index + 1}");
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private void Step(string[] tokens, string location)
    {
        string[] stream = tokens[0].Split('.');
        var template = new Template(tokens[2..], _variables);
        switch (tokens[1])
        {
            case "open":
                _connections.Add(stream[0], new ReplayedConnection(address, tokens[2]));
                break;
            case ">":
                _connections[stream[0]].Send(template.Render());
                break;
            case "<":
                Expect(_connections[stream[0]], stream.Length > 1 ? int.Parse(stream[1]) : 0, template, location);
                break;
            case "close":
                _connections[stream[0]].Dispose();
                break;
            default:
                throw new InvalidDataException($"{location}: \"{tokens[1]}\" is not a step.");
        }
    }

    private static void Expect(ReplayedConnection connection, int channel, Template template, string location)
    {
        try
        {
            connection.Expect(channel, template);
        }
        catch (IOException failure)
        {
            var received = connection.Pending.Where(p => p.Channel == channel).Select(static p => Convert.ToHexStringLower(p.Frame));
            Assert.Fail($"{location}: {failure.Message}\nExpected: {template}\nReceived: {string.Join("\n          ", received)}");
        }
    }
}

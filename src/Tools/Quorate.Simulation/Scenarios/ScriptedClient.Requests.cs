using System.Globalization;
using System.Text;

namespace Quorate.Simulation.Scenarios;

/// <summary>The client commands that a script can issue.</summary>
internal sealed partial class ScriptedClient
{
    /// <summary>Runs a command. <c>X create /a</c> waits for the response, and <c>X asks create /a</c> does not.</summary>
    public void Do(CommandTokens tokens)
    {
        switch (tokens.Peek)
        {
            case "drop":
                tokens.Next();
                Client.Drop();
                _turns.Network.Collect();
                _turns.WakeAt(Now + 1);
                _world.Run(1_000);
                return;
            case "vanish":
                tokens.Next();
                ForgetLocks();
                Client.Abandon();
                _turns.Network.Collect();
                return;
            case "close":
                tokens.Next();
                Client.Close();
                _turns.WakeAt(Now + 1);
                _world.Run(100_000);
                return;
            default:
                bool waits = !tokens.Take("asks");
                long tag = Ask(tokens);
                if (waits)
                    Await(tag);
                return;
        }
    }

    private void Await(long tag)
    {
        long deadline = Now + AnswerTimeout;
        while (_asked.ContainsKey(tag) && Now < deadline)
            _world.Run(1_000);
        if (_asked.TryGetValue(tag, out string? asked))
            _world.Print($"{Name} {asked}: no answer yet");
        else
            _world.Settles();
    }

    private long Ask(CommandTokens tokens)
    {
        string verb = tokens.Next(),
            path = tokens.Next("a path");
        byte[] name = Encoding.UTF8.GetBytes(path);
        long tag = ++_tag;
        var asked = new List<string> { verb, path };
        Action send = verb switch
        {
            "create" => Create(tokens, path, tag, asked),
            "set" => Set(tokens, name, tag, asked),
            "get" => Watching(tokens, asked, watch => Client.GetData(name, watch, tag)),
            "exists" => Watching(tokens, asked, watch => Client.Exists(name, watch, tag)),
            "children" => Watching(tokens, asked, watch => Client.GetChildren(name, watch, tag)),
            "delete" => () => Client.Delete(name, -1, tag),
            "sync" => () => Client.Sync(name, tag),
            "watch" => Watch(tokens, name, tag, asked),
            _ => throw new ScenarioException($"unknown client command '{verb}': {tokens.Line}"),
        };
        if (verb == "delete")
        {
            _world.Locks.StopAssumingHeld(path, Name);
            _owned.Remove(path);
        }
        _asked.Add(tag, string.Join(' ', asked));
        send();
        _turns.WakeAt(Now + 1);
        return tag;
    }

    private Action Create(CommandTokens tokens, string path, long tag, List<string> asked)
    {
        int flags = 0;
        long ttlMillis = tokens.Setting("ttl") is { } ttl ? CommandTokens.MicrosOf(ttl) / Instant.MicrosPerMilli : 0;
        byte[] data = [];
        while (!tokens.AtEnd)
        {
            string word = tokens.Next();
            asked.Add(word.Length > 40 ? "…" : word);
            if (word == "ephemeral")
                flags |= 1;
            else if (word == "sequential")
                flags |= 2;
            else
                data = DataOf(word);
        }
        if (ttlMillis > 0)
            return () => Client.Create(Encoding.UTF8.GetBytes(path), data, 5, tag, op: ZooKeeper.OpCode.CreateTtl, ttl: ttlMillis);
        return () => Client.Create(path, data, flags, tag);
    }

    private Action Set(CommandTokens tokens, byte[] name, long tag, List<string> asked)
    {
        string text = tokens.Next("data");
        int version = tokens.Take("version") ? int.Parse(tokens.Next("a version"), CultureInfo.InvariantCulture) : -1;
        asked.Add(text);
        byte[] data = DataOf(text);
        return () => Client.SetData(name, data, version, tag);
    }

    private Action Watch(CommandTokens tokens, byte[] name, long tag, List<string> asked)
    {
        bool recursive = tokens.Take("recursive");
        if (recursive)
            asked.Add("recursive");
        return () => Client.AddWatch(name, recursive ? 1 : 0, tag);
    }

    private static Action Watching(CommandTokens tokens, List<string> asked, Action<bool> send)
    {
        bool watch = tokens.Take("watch");
        if (watch)
            asked.Add("watch");
        return () => send(watch);
    }

    /// <summary>Returns the bytes of a word. <c>*20KiB</c> generates that much data instead.</summary>
    private static byte[] DataOf(string word)
    {
        if (word[0] != '*')
            return Encoding.UTF8.GetBytes(word);
        var bytes = new byte[CommandTokens.BytesOf(word[1..])];
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)('a' + i % 26);
        return bytes;
    }
}
